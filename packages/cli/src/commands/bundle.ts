import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Option } from 'commander'
import { NameSchema, proxiesIn, RELEASES, releaseUrl } from '@drover/protocol'
import { type Bundle, INDEX, specOf } from '../bundle/bundle-index.ts'
import { downloadFile, hashOf } from '../bundle/download-file.ts'
import { offlineSpec, versionIn } from '../bundle/offline-spec.ts'
import { packAddons } from '../bundle/pack-addons.ts'
import { type Arch, filesOf, type Release, type ReleaseFile } from '../bundle/release-files.ts'
import type { CliCommand } from '../command.ts'
import { filesBeside } from '../files-beside.ts'
import type { Io } from '../io.ts'
import { readSpec } from '../read-spec.ts'

type Options = {
  readonly file: string
  readonly output?: string
  readonly arch: readonly Arch[]
  readonly from: string
}

const MB = 1_000_000

/** Prints download progress after each tenth of a file. */
const teller = (io: Io, name: string): ((bytes: number, total: number | null) => void) => {
  let told = 0
  return (bytes, total) => {
    const tenth = total === null ? Math.floor(bytes / (50 * MB)) : Math.floor((10 * bytes) / total)
    if (tenth <= told) return
    told = tenth
    const of = total === null ? '' : ` of ${(total / MB).toFixed(0)}`
    io.err(`${name}: ${(bytes / MB).toFixed(0)}${of} MB\n`)
  }
}

const fetchInto = async (
  io: Io,
  folder: string,
  of: { release: Release; file: ReleaseFile },
): Promise<void> => {
  const { release, file } = of
  const path = join(folder, file.name)
  if (existsSync(path) && (await hashOf(path)) === file.sha256) {
    io.err(`${file.name} is there already\n`)
    return
  }
  const url = releaseUrl(release.base, release.version, file.name)
  const about = { proxies: release.proxies, onBytes: teller(io, file.name) }
  await downloadFile({ url, path, sha256: file.sha256 }, about)
}

/** `drover bundle -f SPEC`: downloads everything that air-gapped hosts need into one folder. */
export const bundle: CliCommand = (program, io) => {
  program
    .command('bundle')
    .description(
      'download k3s and the charts and images that a spec needs into a folder, for hosts without the Internet; drover artifacts import takes it there',
    )
    .requiredOption('-f, --file <file>', 'the cluster spec; - reads standard input')
    .option('-o, --output <folder>', 'where to put it; default: the name of the cluster with -bundle')
    .addOption(
      new Option('--arch <arch...>', 'architectures of the hosts')
        .choices(['amd64', 'arm64'])
        .default(['amd64']),
    )
    .option('--from <url>', 'where releases of k3s are', RELEASES)
    .action(async ({ file, output, arch, from }: Options) => {
      const { text, cluster, folder: home } = await readSpec(io, file)
      const release: Release = { version: versionIn(text), base: from, proxies: proxiesIn(process.env) }
      const archs = [...new Set(arch)]
      const ofK3s = (await Promise.all(archs.map((one) => filesOf(release, one)))).flat()
      const folder = output ?? `${cluster}-bundle`
      mkdirSync(folder, { recursive: true })
      for (const one of ofK3s) await fetchInto(io, folder, { release, file: one })
      const spec = specOf(cluster)
      const beside = filesBeside(text, home)
      const packed = await packAddons(io, text, { folder, archs, beside, k3s: release.version })
      const files = [...ofK3s, ...packed.files]
      writeFileSync(join(folder, spec), offlineSpec(text, { files, beside }))
      const index: Bundle = {
        format: 1,
        cluster: NameSchema.parse(cluster),
        version: release.version,
        files,
      }
      writeFileSync(join(folder, INDEX), `${JSON.stringify(index, null, 2)}\n`)
      io.out(
        `${folder} has k3s ${release.version} with its images${packed.files.length === 0 ? '' : `, and ${packed.files.map(({ name }) => name).join(', ')}`}. Take it to where you use drover, and run there:\n  drover artifacts import ${folder}\n  drover apply -f ${folder}/${spec}\n`,
      )
      for (const what of packed.left) io.err(`not in it: ${what}\n`)
    })
}
