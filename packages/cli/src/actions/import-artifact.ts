import { closeSync, createReadStream, openSync, readSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import type { Artifact } from '@drover/protocol'
import { artifactFileError, type ArtifactFile } from '../input/validate-artifact.ts'
import { sha256OfFile } from '../bundle/download-file.ts'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** The declared kind, architecture and version of an artifact, and its expected `sha256` if known. */
export type ArtifactMetadata = Pick<ArtifactFile, 'arch' | 'kind'> & {
  readonly version: string
  readonly sha256?: string
}

const ARTIFACT_KIND_LABELS = {
  k3s: 'a k3s binary',
  images: 'an image archive',
  chart: 'a Helm chart',
  restic: 'restic',
} as const

/** A file may be named after its version, such as `k3s-v1.36.3+k3s1`, which the cache wouldn't accept. */
export const artifactNameOf = (file: string): string =>
  basename(file)
    .toLowerCase()
    .replaceAll(/[^a-z0-9._-]+/g, '-')
    .slice(-120)
    .replace(/^[._-]+/, '') || 'file'

/** Checks that a file matches its declared metadata, then uploads it to the coordinator's artifact cache. */
export const importArtifact = async (io: Io, file: string, metadata: ArtifactMetadata): Promise<Artifact> => {
  const { kind, arch, version } = metadata
  const size = sizeOf(file)
  const name = artifactNameOf(file)
  const fault = artifactFileError({ kind, arch, name, size, head: readFileHead(file) })
  if (fault !== null) throw new CliError(2, `${file} isn't ${ARTIFACT_KIND_LABELS[kind]}: ${fault}`)
  const sha256 = await sha256OfFile(file)
  if (metadata.sha256 !== undefined && metadata.sha256 !== sha256)
    throw new CliError(
      1,
      `${file} was changed since it was packed: its SHA-256 is ${sha256}, not ${metadata.sha256}`,
      {
        remedy: 'Copy it again from where the bundle was made.',
      },
    )
  const artifact = await io
    .client()
    .upload(
      'artifact.import',
      { params: { sha256 }, query: { name, kind, version, arch } },
      { data: createReadStream(file), size },
    )
  io.out(
    `${artifact.name}  ${artifact.version}  ${artifact.arch}  ${String(artifact.size)} bytes  sha256 ${artifact.sha256}\n`,
  )
  return artifact
}

const sizeOf = (file: string): number => {
  const stats = statSync(file)
  if (!stats.isFile()) throw new CliError(2, `${file} isn't a file`)
  return stats.size
}

/** Returns the first bytes of a file, which show what kind it is. */
export const readFileHead = (file: string): Uint8Array => {
  const head = new Uint8Array(512)
  const opened = openSync(file, 'r')
  try {
    return head.subarray(0, readSync(opened, head, 0, head.length, 0))
  } finally {
    closeSync(opened)
  }
}
