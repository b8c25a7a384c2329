import { mkdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { bundleAll } from '../bundle/bundle.ts'
import { formatArchiveSize } from '../package/make-agents.ts'
import { makePackages } from '../package/make-packages.ts'
import type { Arch } from '../package/arches.ts'
import type { BuildPaths } from '../package/runtime.ts'
import { writeAptRepository } from './apt-repository.ts'
import { writeChecksums } from './checksums.ts'
import { writeCliArchive } from './cli-archive.ts'
import { buildDeb, type Deb } from './deb.ts'
import { writeComposeFile, writeOciImage } from './oci-image.ts'
import { ReleaseError } from './release-error.ts'
import { buildRpm } from './rpm.ts'
import { writeSbom } from './sbom.ts'
import type { Signer } from './signer.ts'

export interface ReleaseOptions {
  readonly places: BuildPaths
  /** The folder to publish. It is replaced once the release is complete. */
  readonly out: string
  readonly version: string
  readonly arches: readonly Arch[]
  /** If true, uses fast compression. */
  readonly fast: boolean
  /** The time that all files carry, in seconds since the epoch. */
  readonly time: number
  /** Without one, nothing is signed and there is no apt repository. */
  readonly signer: Signer | null
  readonly say: (line: string) => void
}

/** Builds all published files. The same sources, tools and options give the same bytes. */
export const buildRelease = async (options: ReleaseOptions): Promise<void> => {
  const work = `${options.out}.unfinished`
  const out = join(work, 'published')
  rmSync(work, { recursive: true, force: true })
  mkdirSync(out, { recursive: true })
  try {
    await buildFiles({ ...options, out }, join(work, 'build'))
    writeChecksums(out, options.signer)
    rmSync(options.out, { recursive: true, force: true })
    renameSync(out, options.out)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

const buildFiles = async (options: ReleaseOptions, build: string): Promise<void> => {
  const { out, version, time, signer, say } = options
  const report = (file: string): void =>
    say(`  ok  ${basename(file)}  ${formatArchiveSize(statSync(file).size)}`)
  const programs = await bundleAll(build, version)
  const { archives, folders, over } = await makePackages({ ...options, out: build, programs })
  if (over.length > 0) throw new ReleaseError(`too large: ${over.join(', ')}`)
  for (const archive of archives.values()) renameSync(archive, join(out, basename(archive)))
  const debs: Deb[] = []
  for (const [arch, folder] of folders) {
    const deb = await buildDeb({ ...options, arch, folder })
    debs.push(deb)
    report(deb.file)
    report(buildRpm({ ...options, arch, folder }, signer))
    report(await writeOciImage({ ...options, arch, folder }))
    // The CLI's archive has no Node, so it is the same from every folder.
    if (arch === options.arches[0]) report(await writeCliArchive({ ...options, folder }))
  }
  for (const file of [writeComposeFile(options), await writeSbom({ ...options, programs })])
    say(`  ok  ${basename(file)}`)
  if (signer === null) return
  writeAptRepository(join(out, 'apt'), { debs, signer, time })
  say('  ok  apt/')
}
