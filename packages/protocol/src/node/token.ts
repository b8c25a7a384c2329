import { hkdfSync, randomBytes } from 'node:crypto'
import { KEY_LENGTH, TOKEN_ID_LENGTH } from '../wire/layout.ts'
import { checksum, CHECKSUM_LENGTH, fromBase32, toBase32 } from './base32.ts'
import { equalBytes, utf8 } from './bytes.ts'
import { type SigningKey, signingKeyFromSeed } from './sign.ts'

const PREFIXES = { join: 'drvj1', api: 'drvp1' } as const

/** Whether a token is a join token or an API token. The token's prefix encodes this, and parsing checks it. */
type TokenKind = keyof typeof PREFIXES

/** A parsed token: an id of ten base32 characters and a 32-byte secret. */
export type TokenParts = { readonly kind: TokenKind; readonly id: string; readonly secret: Uint8Array }

/**
 * The reason that a text is not a token of the expected kind. A k3s token pasted by mistake is reported
 * specifically, because that secret has been exposed.
 */
export type TokenParseError =
  | 'empty'
  | 'not-a-token'
  | 'other-kind'
  | 'checksum'
  | 'k3s-token'
  | 'bootstrap-token'

/** The parsed token, or the reason that parsing failed. The input is never echoed. */
type TokenResult = { ok: true; token: TokenParts } | { ok: false; fault: TokenParseError }

/** A fresh token of a kind, from the system's random source. */
export const generateToken = (kind: TokenKind): TokenParts => ({
  kind,
  id: toBase32(randomBytes(7)).slice(0, TOKEN_ID_LENGTH),
  secret: new Uint8Array(randomBytes(KEY_LENGTH)),
})

/** The text of a token: `drvj1_<id>_<secret>_<checksum>` (`drvp1_` for the API). */
export const formatToken = (token: TokenParts): string => {
  const body = `${PREFIXES[token.kind]}_${token.id}_${toBase32(token.secret)}`
  return `${body}_${checksum(body)}`
}

const SECRET_LENGTH = 52
const TEXT_LENGTH = PREFIXES.join.length + TOKEN_ID_LENGTH + SECRET_LENGTH + CHECKSUM_LENGTH + 3
const TOKEN_PATTERN =
  /^(?<body>(?<prefix>drv[a-z]1)_(?<id>[a-z2-7]{10})_(?<secret>[a-z2-7]{52}))_(?<sum>[a-z2-7]{4})$/

/** Parses a token. One trailing newline is allowed; otherwise the text must be in exactly the canonical form. */
export const parseToken = (kind: TokenKind, input: string): TokenResult => {
  if (input.length > TEXT_LENGTH + 1) return { ok: false, fault: classifyForeignToken(input) }
  const text = input.endsWith('\n') ? input.slice(0, -1) : input
  if (text.trim() === '') return { ok: false, fault: 'empty' }
  const groups = TOKEN_PATTERN.exec(text)?.groups
  return groups === undefined ? { ok: false, fault: classifyForeignToken(text) } : readParts(kind, groups)
}

const readParts = (kind: TokenKind, groups: Record<string, string | undefined>): TokenResult => {
  const { body = '', prefix, id = '', secret = '', sum = '' } = groups
  if (prefix !== PREFIXES[kind]) return { ok: false, fault: 'other-kind' }
  const raw = equalBytes(utf8(checksum(body)), utf8(sum)) ? fromBase32(secret) : null
  return raw === null ? { ok: false, fault: 'checksum' } : { ok: true, token: { kind, id, secret: raw } }
}

/**
 * Recognises a token of another tool that was pasted by mistake. k3s's is `K10<hash>::<user>:<secret>` (k3s
 * docs, "token"), and kubeadm's is `[a-z0-9]{6}.[a-z0-9]{16}`.
 */
const classifyForeignToken = (text: string): TokenParseError => {
  const start = text.slice(0, 512).trim()
  if (/^K10[0-9a-f]{0,64}.{0,2}|::(?:server|node):/.test(start)) return 'k3s-token'
  return /^[a-z0-9]{6}\.[a-z0-9]{16}$/.test(start) ? 'bootstrap-token' : 'not-a-token'
}

/**
 * Derives a signing key from a join token with HKDF-SHA256. A host signs with it to prove that it has the
 * token without sending the secret.
 */
export const tokenSigningKey = (token: TokenParts): SigningKey =>
  signingKeyFromSeed(
    new Uint8Array(
      hkdfSync('sha256', token.secret, new Uint8Array(), utf8('drover1 join token key'), KEY_LENGTH),
    ),
  )
