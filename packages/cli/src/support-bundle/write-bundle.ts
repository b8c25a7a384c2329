import { access, constants, lstat, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { TAR_END, tarEntry } from '@drover/protocol/node'
import { pluralize } from '@drover/protocol/summary'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { formatSize } from '../render/text/units.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import { type BundleScope, collectFiles } from './collect-files.ts'
import { redactFile } from './redact-file.ts'
import { secretsOfSpec } from './spec-secrets.ts'

const MAX_PRINTED_NOTES = 5

const unwritableError = (path: string, error: unknown): CliError =>
  new CliError(2, `can't write ${path}: ${fileErrorText(error)}`, { remedy: 'Give --bundle another file.' })

/** Fails before any request is sent if the bundle couldn't be written. */
export const requireNewFile = async (path: string): Promise<void> => {
  if ((await lstat(path).catch(() => null)) !== null)
    throw new CliError(2, `${path} already exists`, {
      remedy: 'Choose another file: nothing is overwritten.',
    })
  await access(dirname(path), constants.W_OK).catch((error: unknown) => {
    throw unwritableError(path, error)
  })
}

/** The file to create, the CLI's version, and why the checks failed, if they did. */
export type BundleOptions = BundleScope & {
  readonly path: string
  readonly version: string
  readonly failure: CliError | null
}

/** Writes the support bundle: a tar.gz without secrets that only its owner can read. */
export const writeSupportBundle = async (io: Io, options: BundleOptions): Promise<void> => {
  const { path, version, failure, clusters } = options
  io.err('Collecting logs, plans and events.\n')
  const collected = await collectFiles(io.client(), options)
  const missing = [...(failure === null ? [] : [`conditions: ${failure.message}`]), ...collected.missing]
  const about = {
    createdAt: new Date(io.now()).toISOString(),
    cli: { version, node: process.version, platform: `${process.platform} ${process.arch}` },
    missing,
  }
  const secrets = [...new Set(clusters.flatMap(({ spec }) => (spec === null ? [] : secretsOfSpec(spec))))]
  const files = [['about.json', about] as const, ...collected.files].toSorted(([a], [b]) => (a < b ? -1 : 1))
  const entries = files.flatMap(([name, content]) =>
    tarEntry({
      path: `drover/${name}`,
      mode: 0o600,
      mtime: Math.floor(io.now() / 1000),
      content: Buffer.from(redactFile(content, secrets)),
    }),
  )
  const archive = gzipSync(Buffer.concat([...entries, TAR_END]))
  await writeFile(path, archive, { flag: 'wx', mode: 0o600 }).catch(async (error: NodeJS.ErrnoException) => {
    if (error.syscall !== 'open') await rm(path, { force: true })
    throw unwritableError(path, error)
  })
  const more = missing.length - MAX_PRINTED_NOTES
  const lines = [
    ...missing.slice(0, MAX_PRINTED_NOTES).map((note) => `Left out ${note}`),
    ...(more > 0 ? [`Left out ${String(more)} more, which about.json lists.`] : []),
    `Saved ${path}: ${pluralize(files.length, 'file')}, ${formatSize(archive.length)}. Secrets are masked, but host names, addresses and user names aren't: read it before you share it.`,
  ]
  io.err(lines.map((line) => `${sanitizeLine(line)}\n`).join(''))
}
