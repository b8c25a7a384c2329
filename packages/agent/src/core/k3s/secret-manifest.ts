// A manifest with named secrets filled in differs from the template that the coordinator planned, and its
// hash would let anyone test guesses of a secret. So the manifest's first line records the template and the
// secret revisions, and the host reports those instead.
import { canonicalJson, textDigest } from '@drover/protocol'
import { type SecretRevisions, SecretRevisionsSchema } from '@drover/protocol/secrets'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const SECRETS_HEADER_PREFIX = '# drover-secrets '

const HeaderSchema = z.lazy(() =>
  z.strictObject({ template: z.string(), secrets: SecretRevisionsSchema, sha256: z.string() }),
)

/** A manifest that still has its secret references, and the revisions of the secrets that replaced them. */
export type ManifestTemplate = { readonly template: string; readonly secrets: SecretRevisions }

const digestOf = ({ template, secrets }: ManifestTemplate, body: string): string =>
  textDigest(`${canonicalJson([template, secrets])}\n${body}`)

/**
 * Equal inputs must give equal bytes on all servers, because k3s keeps one checksum per manifest for the
 * whole cluster.
 */
export const renderSecretManifest = (source: ManifestTemplate, body: string): string => {
  // Percent-encode the template, because some characters that JSON doesn't escape would end a YAML comment.
  const encoded = { ...source, template: encodeURI(source.template).replaceAll('%20', ' ') }
  return `${SECRETS_HEADER_PREFIX}${canonicalJson({ ...encoded, sha256: digestOf(encoded, body) })}\n${body}`
}

export const isSecretManifest = (text: string): boolean => text.startsWith(SECRETS_HEADER_PREFIX)

/** Returns the template and secret revisions that a manifest was rendered from, or null if it was edited. */
export const parseSecretManifest = (text: string): ManifestTemplate | null => {
  const end = text.indexOf('\n')
  const header = parseJsonAs(HeaderSchema, text.slice(SECRETS_HEADER_PREFIX.length, end))
  if (header === null || header.sha256 !== digestOf(header, text.slice(end + 1))) return null
  return { template: decodeURI(header.template), secrets: header.secrets }
}
