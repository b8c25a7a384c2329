import { access, constants, lstat, rm, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { gzipSync } from 'node:zlib'
import { TAR_END, tarEntry } from '@drover/protocol/node'
import { pluralize, formatSize } from '@drover/protocol/summary'
import { redactSecrets } from '@drover/protocol'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLines, sanitizeText } from '../sanitize-text.ts'
import { type BundleScope, collectFiles } from './collect-files.ts'
import { MASK, secretsOfSpec } from './spec-secrets.ts'
import { jsonText } from '../render/text/json.ts'

/** The ports of etcd, the API server and the kubelet, Services, registries, and the source of k3s releases. */
const PUBLIC_URL = /^[^/]*(?::(?:23[78]\d|644[34]|10250)|\.svc(?::\d+)?)\/|^[^/]*\/v2\/|^github\.com\//

/** Any other URL may be a webhook, whose secret is its path. */
const maskUrl = (url: string, scheme: string, rest: string): string =>
  PUBLIC_URL.test(rest) ? url : `${scheme}${rest.replace(/([/?]).+/, `$1${MASK}`)}`

const maskIfRandom = (word: string): string =>
  /[a-z]/.test(word) && /[A-Z]/.test(word) && /\d/.test(word) ? MASK : word

/** A bundle is given to strangers, so it masks more than `redactSecrets`, at the price of some harmless text. */
const redactText = (text: string, secrets: readonly string[]): string =>
  redactSecrets(text, secrets)
    .replaceAll(/(:\/\/)[^\s/"']{1,512}@/g, `$1${MASK}@`)
    .replaceAll(/\b(https?:\/\/)([^\s"'`\\]+)/g, maskUrl)
    .replaceAll(
      /((?:secret|(?:api|auth|join|private)[-_]?key)(?:=|\\?":\s?)\\?"?)[^\s"'\\,;&]+/gi,
      `$1${MASK}`,
    )
    // Base64, such as the lines of a key that a log has separated from their header.
    .replaceAll(/[A-Za-z0-9+/]{32,}={0,2}/g, maskIfRandom)

/** Formats a file of the bundle without secrets: text as it is, anything else as JSON. */
const redactFile = (content: unknown, secrets: readonly string[]): string => {
  // Sanitising comes first, because removing a control character could join two parts of a secret.
  if (typeof content === 'string') return redactText(sanitizeText(content), secrets)
  const masked = JSON.stringify(content, (_, value: unknown) =>
    typeof value === 'string' ? redactText(value, secrets) : value,
  )
  return jsonText(JSON.parse(masked))
}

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
  io.err(sanitizeLines(lines))
}
