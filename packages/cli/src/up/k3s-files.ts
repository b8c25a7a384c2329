import { statSync } from 'node:fs'
import { basename } from 'node:path'
import { K3sVersionSchema } from '@drover/protocol'
import { importArtifact, readFileHead } from '../actions/import-artifact.ts'
import { sha256OfFile } from '../bundle/download-file.ts'
import { CliError } from '../cli-error.ts'
import { type ArtifactFile, artifactFileError } from '../input/validate-artifact.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import type { SshHost } from './check-hosts.ts'
import type { UpOptions } from './options.ts'
import { withReadErrors } from '../input/read-text.ts'

/** A k3s binary or image archive on this machine, for hosts that can't download it. */
export type K3sFile = Pick<ArtifactFile, 'arch' | 'name'> & {
  readonly kind: 'k3s' | 'images'
  readonly path: string
  readonly version: string
  readonly sha256: string
}

const readHead = (path: string): Pick<ArtifactFile, 'head' | 'size'> =>
  withReadErrors(
    path,
    () => {
      const stats = statSync(path)
      if (!stats.isFile()) throw new Error("it isn't a file")
      return { head: readFileHead(path), size: stats.size }
    },
    'Name a file from the k3s release page.',
  )

/** A binary's header names its architecture. For an archive only the name does. */
const readK3sFile = async (path: string, kind: K3sFile['kind'], version: string): Promise<K3sFile> => {
  const name = basename(path).toLowerCase()
  const file = { kind, name, ...readHead(path) }
  const arches = /arm64|aarch64/.test(name) ? (['arm64', 'amd64'] as const) : (['amd64', 'arm64'] as const)
  const arch = arches.find((one) => artifactFileError({ ...file, arch: one }) === null)
  if (arch !== undefined) return { kind, name, arch, path, version, sha256: await sha256OfFile(path) }
  const fault = (artifactFileError({ ...file, arch: arches[0] }) ?? '').replace(/; import image.*/, '')
  throw new CliError(2, `${path} isn't ${kind === 'k3s' ? 'a k3s binary' : 'an image archive'}: ${fault}`, {
    remedy: 'Pass the k3s binary with --k3s-binary, and image archives with --k3s-images.',
  })
}

export const readK3sFiles = async ({
  k3sBinary,
  k3sImages,
  k3sVersion,
}: UpOptions): Promise<readonly K3sFile[]> => {
  if (k3sBinary.length + k3sImages.length === 0) return []
  const version = K3sVersionSchema.safeParse(k3sVersion).data
  if (version === undefined)
    throw new CliError(2, 'which k3s release do the files belong to?', {
      remedy: 'Add its complete tag, such as --k3s-version v1.36.2+k3s1',
    })
  return Promise.all([
    ...k3sBinary.map((path) => readK3sFile(path, 'k3s', version)),
    ...k3sImages.map((path) => readK3sFile(path, 'images', version)),
  ])
}

/** If binaries are given, each host needs one for its architecture. */
export const missingBinaryProblems = (files: readonly K3sFile[], hosts: readonly SshHost[]): CliError[] => {
  const arches = files.filter(({ kind }) => kind === 'k3s').map(({ arch }) => arch)
  return hosts
    .filter(({ facts }) => arches.length > 0 && !arches.includes(facts.arch))
    .map(
      ({ label, facts: { arch } }) =>
        new CliError(2, `${label} is an ${arch} machine, and no --k3s-binary is for ${arch}`, {
          remedy: `Add the release's file for it: --k3s-binary ${arch === 'arm64' ? 'k3s-arm64' : 'k3s'}`,
        }),
    )
}

/** Uploads the files that the coordinator's cache doesn't have yet. */
export const importK3sFiles = async (io: Io, files: readonly K3sFile[]): Promise<void> => {
  if (files.length === 0) return
  const cached = (await io.client().call('artifact.list')).filter(({ missing }) => missing !== true)
  // Of several binaries for one release, a plan takes the newest, which is listed first.
  const isCached = ({ kind, arch, version, sha256 }: K3sFile): boolean =>
    kind === 'k3s'
      ? cached.find((one) => one.kind === kind && one.arch === arch && one.version === version)?.sha256 ===
        sha256
      : cached.some((one) => one.sha256 === sha256)
  for (const file of files.filter((one) => !isCached(one))) {
    await importArtifact(overrideIo(io, { out: () => undefined }), file.path, file)
    io.out(`  ${file.name} is in the coordinator's cache\n`)
  }
}
