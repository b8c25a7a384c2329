import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Option } from 'commander'
import { NameSchema, proxySettingsFromEnv, K3S_RELEASES_URL, k3sReleaseUrl } from '@drover/protocol'
import { type Bundle, BUNDLE_INDEX_FILE, bundleSpecFileName } from '../bundle/bundle-index.ts'
import { downloadFile, sha256OfFile } from '../bundle/download-file.ts'
import { toOfflineSpec, k3sVersionInSpec } from '../bundle/offline-spec.ts'
import { packAddons } from '../bundle/pack-addons.ts'
import {
  type Arch,
  fetchReleaseFileList,
  type ReleaseSource,
  type ReleaseFile,
} from '../bundle/release-files.ts'
import type { CliCommand } from '../command.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import { readSpec } from '../input/read-spec.ts'
import { parseSpecOffline } from '@drover/protocol/spec'
import { resticReleaseFor } from '@drover/protocol/volumes'
import { sanitizeLine } from '../sanitize-text.ts'
import { printResult } from '../output.ts'

type Options = {
  readonly file: string
  readonly to?: string
  readonly arch: readonly Arch[]
  readonly from: string
}

const MB = 1_000_000

const MAX_SILENCE_MS = 15_000

/** Prints download progress after each tenth of a file, and on a slow line every 15 s. */
const createProgressPrinter = (io: Io, name: string): ((bytes: number, total: number | null) => void) => {
  let lastTenth = 0
  let printedAt = io.now()
  return (bytes, total) => {
    const tenth = total === null ? Math.floor(bytes / (50 * MB)) : Math.floor((10 * bytes) / total)
    if (tenth <= lastTenth && io.now() - printedAt < MAX_SILENCE_MS) return
    lastTenth = tenth
    printedAt = io.now()
    const of = total === null ? '' : ` of ${(total / MB).toFixed(0)}`
    io.err(`${name}: ${(bytes / MB).toFixed(0)}${of} MB\n`)
  }
}

const downloadReleaseFile = async (
  io: Io,
  folder: string,
  { url, ...file }: ReleaseFile & { readonly url: string },
): Promise<void> => {
  const path = join(folder, file.name)
  if (existsSync(path) && (await sha256OfFile(path)) === file.sha256) {
    io.err(`${file.name} is already downloaded\n`)
    return
  }
  const options = {
    proxies: proxySettingsFromEnv(process.env),
    onBytes: createProgressPrinter(io, file.name),
    onRetry: (message: string) => io.err(`${file.name}: ${sanitizeLine(message)}\n`),
  }
  await downloadFile({ url, path, sha256: file.sha256 }, options)
}

/** `drover bundle -f SPEC`: downloads everything that air-gapped hosts need into one folder. */
export const bundle: CliCommand = (command, io) => {
  command
    .description(
      'download k3s and the charts and images that a spec needs into a folder, for air-gapped hosts; import it with drover artifacts import FOLDER',
    )
    .requiredOption('-f, --file <file>', 'the cluster spec; - reads standard input')
    .option('--to <folder>', 'the folder to write (default: CLUSTER-bundle)')
    .addOption(
      new Option('--arch <arch...>', 'architectures of the hosts')
        .choices(['amd64', 'arm64'])
        .default(['amd64']),
    )
    .option('--from <url>', 'base URL of the k3s releases', K3S_RELEASES_URL)
    .addHelpText('after', '\nExample: drover bundle -f home.yaml --to home-bundle')
    .action(async ({ file, to, arch, from }: Options) => {
      const { text, cluster, folder: specFolder } = await readSpec(io, file)
      const release: ReleaseSource = {
        version: k3sVersionInSpec(text),
        base: from,
        proxies: proxySettingsFromEnv(process.env),
      }
      const archs = [...new Set(arch)]
      const k3sFiles = (await Promise.all(archs.map((one) => fetchReleaseFileList(release, one)))).flat()
      const folder = to ?? `${cluster}-bundle`
      mkdirSync(folder, { recursive: true })
      for (const one of k3sFiles)
        await downloadReleaseFile(io, folder, { ...one, url: k3sReleaseUrl(from, release.version, one.name) })
      const manifests = readManifestFiles(text, specFolder)
      const isBackupOff = parseSpecOffline(text, manifests)?.volumeBackups === false
      const restic = (isBackupOff ? [] : archs).map((one) => ({
        ...resticReleaseFor(one),
        kind: 'restic' as const,
        arch: one,
      }))
      for (const one of restic) await downloadReleaseFile(io, folder, one)
      const spec = bundleSpecFileName(cluster)
      const packed = await packAddons(io, text, { folder, archs, manifests, k3s: release.version })
      const files = [...k3sFiles, ...packed.files]
      writeFileSync(join(folder, spec), toOfflineSpec(text, { files, manifests }))
      const index: Bundle = {
        format: 1,
        cluster: NameSchema.parse(cluster),
        version: release.version,
        files: [...files, ...restic.map(({ url: _url, ...one }) => one)],
      }
      writeFileSync(join(folder, BUNDLE_INDEX_FILE), `${JSON.stringify(index, null, 2)}\n`)
      printResult(
        io,
        { folder, spec, ...index, skipped: packed.skipped },
        `${folder} has k3s ${release.version} with its images${packed.files.length === 0 ? '' : `, and ${packed.files.map(({ name }) => name).join(', ')}`}. Copy it to a machine that can reach the coordinator, and run:\n  drover artifacts import ${folder}\n  drover apply -f ${folder}/${spec}\n`,
      )
      for (const what of packed.skipped) io.err(`not included: ${what}\n`)
    })
}
