import { createHash, X509Certificate } from 'node:crypto'
import { readText } from '../files.ts'
import { FatalError } from '../log.ts'
import type { K3sOptions } from './options.ts'

/** A parsed k3s join token. `caHash` is empty for the short format. */
export type JoinToken = { readonly caHash: string; readonly user: string; readonly secret: string }

/**
 * Parses `K10<64 hex>::<user>:<secret>` or a bare secret.
 *
 * @throws FatalError with the k3s message if the token is malformed
 */
export function parseToken(text: string): JoinToken {
  if (text === '') throw new FatalError('token must not be empty')
  if (!text.startsWith('K10')) return { caHash: '', user: '', secret: text }
  const cut = text.indexOf('::')
  const caHash = cut < 0 ? '' : text.slice(3, cut)
  const rest = cut < 0 ? text.slice(3) : text.slice(cut + 2)
  if (caHash !== '' && caHash.length !== 64) throw new FatalError('invalid token CA hash length')
  const colon = rest.indexOf(':')
  if (colon < 0 || colon === rest.length - 1) throw new FatalError('invalid token format')
  return { caHash, user: rest.slice(0, colon), secret: rest.slice(colon + 1) }
}

/** Formats a token in the k3s secure format. */
export const formatToken = (token: JoinToken): string => `K10${token.caHash}::${token.user}:${token.secret}`

const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex')

/**
 * Computes a secure token's CA hash: the SHA-256 of the PEM for a single certificate, or of the root
 * certificate for a chain.
 */
export function caHashOf(pem: string): string {
  const [first, ...others] = pem.split(/(?<=-----END CERTIFICATE-----\n)/).filter((one) => one.trim() !== '')
  if (first === undefined || others.length === 0) return sha256(pem)
  const own = new X509Certificate(first)
  const root = others
    .map((one) => new X509Certificate(one))
    .find((one) => one.checkIssued(one) && own.checkIssued(one))
  return root === undefined ? sha256(pem) : sha256(root.raw)
}

/**
 * Reads the token from `token` or `token-file` (or their `agent-` variants). Returns undefined if neither is
 * set.
 */
export function readConfiguredToken(options: K3sOptions, prefix: '' | 'agent-'): string | undefined {
  const file = options.one(`${prefix}token-file`)
  if (file === undefined || file === '') return options.one(`${prefix}token`)
  const text = readText(file)
  if (text === undefined) throw new FatalError(`Error: open ${file}: no such file or directory`)
  return text.trim()
}
