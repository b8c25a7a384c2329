import { statSync } from 'node:fs'
import { join } from 'node:path'
import { Argument, Option } from 'commander'
import { type Artifact, K3sVersionSchema } from '@drover/protocol'
import type { ArtifactFile } from '../input/validate-artifact.ts'
import { bundleSpecFileName, readBundle } from '../bundle/bundle-index.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import { importArtifact } from '../actions/import-artifact.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { LISTS } from '../lists/index.ts'
import { printNounList } from '../lists/print-list.ts'
import { RESTIC_VERSION } from '@drover/protocol/volumes'
import { withReadErrors } from '../input/read-text.ts'

type Options = { readonly version?: string } & Pick<ArtifactFile, 'arch' | 'kind'>

/** `drover artifacts import FILE --version …`: fills the cache that `origin: cache` installs from. */
export const artifacts: CliCommand = (command, io) => {
  command
    .description("manage the coordinator's cache of k3s binaries, image archives, charts and restic")
    .addArgument(new Argument('<verb>', 'import or list').choices(['import', 'list']))
    .argument('[file]', 'the file to import, or a bundle folder')
    .option('--version <version>', 'the k3s release that a file belongs to, such as v1.36.2+k3s1')
    .addOption(new Option('--arch <arch>', 'architecture').choices(['amd64', 'arm64']).default('amd64'))
    .addOption(
      new Option('--kind <kind>', 'what kind of file it is')
        .choices(['k3s', 'images', 'chart', 'restic'])
        .default('k3s'),
    )
    .addHelpText('after', '\nExample: drover artifacts import k3s --version v1.36.2+k3s1')
    .hook('preAction', ({ args: [verb, file] }) => {
      if ((verb === 'import') === (file === undefined))
        throw new CliError(2, 'use: drover artifacts import FILE, or drover artifacts list')
    })
    .action(async (_verb: string, file: string | undefined, { version, arch, kind }: Options) => {
      if (file === undefined) return printNounList(io, LISTS.artifacts)
      if (withReadErrors(file, () => statSync(file)).isDirectory()) return importBundle(io, file)
      if (kind === 'restic')
        return printResult(io, {
          imported: [await importArtifact(io, file, { arch, kind, version: version ?? RESTIC_VERSION })],
        })
      if (version === undefined)
        throw new CliError(
          2,
          `which k3s release does ${file} belong to? Add --version, such as --version v1.36.2+k3s1`,
        )
      const read = K3sVersionSchema.safeParse(version)
      if (!read.success) throw new CliError(2, `--version ${read.error.issues[0]?.message ?? ''}`)
      printResult(io, { imported: [await importArtifact(io, file, { arch, kind, version: read.data })] })
    })
}

/** Imports the files of a bundle, skipping those that are already in the cache. */
const importBundle = async (io: Io, folder: string): Promise<void> => {
  const { files, version, cluster } = readBundle(folder)
  const cached = new Set(
    (await io.client().call('artifact.list'))
      .filter(({ missing }) => missing !== true)
      .map(({ sha256 }) => sha256),
  )
  const imported: Artifact[] = []
  for (const { name, kind, arch, sha256 } of files)
    if (cached.has(sha256)) io.out(`${name} is already in the cache\n`)
    else
      imported.push(
        await importArtifact(io, join(folder, name), {
          kind,
          arch,
          sha256,
          version: kind === 'restic' ? RESTIC_VERSION : version,
        }),
      )
  printResult(
    io,
    { imported },
    `Now plan the cluster: drover plan -f ${join(folder, bundleSpecFileName(cluster))}\n`,
  )
}
