// A manifest with named secrets differs from what the coordinator planned, and its hash would let anyone test
// guesses of a value. So its first line records what it was made from, and the host reports that.
import { canonicalJson, textDigest } from '@drover/protocol'
import { type SecretRevisions, SecretRevisionsSchema } from '@drover/protocol/secrets'
import * as z from 'zod'
import { parseJsonAs } from '../json.ts'

const PREFIX = '# drover-secrets '

const HeaderSchema = z.lazy(() =>
  z.strictObject({ template: z.string(), secrets: SecretRevisionsSchema, sha256: z.string() }),
)

/** A manifest with its references, and the revisions that were put in their place. */
export type ManifestTemplate = { readonly template: string; readonly secrets: SecretRevisions }

const digestOf = ({ template, secrets }: ManifestTemplate, body: string): string =>
  textDigest(`${canonicalJson([template, secrets])}\n${body}`)

/** Equal inputs give equal bytes on all servers, as k3s's one checksum for the file requires. */
export const renderSecretManifest = (source: ManifestTemplate, body: string): string => {
  // YAML also ends a comment at some characters that JSON doesn't escape.
  const encoded = { ...source, template: encodeURI(source.template).replaceAll('%20', ' ') }
  return `${PREFIX}${canonicalJson({ ...encoded, sha256: digestOf(encoded, body) })}\n${body}`
}

export const isSecretManifest = (text: string): boolean => text.startsWith(PREFIX)

/** Returns what a manifest with secrets was made from, or null if it was edited. */
export const parseSecretManifest = (text: string): ManifestTemplate | null => {
  const end = text.indexOf('\n')
  const header = parseJsonAs(HeaderSchema, text.slice(PREFIX.length, end))
  if (header === null || header.sha256 !== digestOf(header, text.slice(end + 1))) return null
  return { template: decodeURI(header.template), secrets: header.secrets }
}
