import * as z from 'zod'

/** A `k3s.version` that is an alias instead of a release tag, with the spec fields needed to resolve it. */
export type VersionAliasQuery = {
  /** The normalized alias: `latest`, `stable`, `v1.36` or `v1.36.2`. */
  readonly word: string
  /** The alias as written in the spec. */
  readonly typed: string
  readonly cluster: string
  readonly origin: 'release' | 'cache' | 'file'
  /** True if the spec pins files by hash, which ties it to one release. */
  readonly isPinned: boolean
}

/** Normalizes `Stable`, `1.36`, `v1.36.x`, `1.36.2` or a channel URL. Returns null for anything else. */
const parseAlias = (text: string): string | null => {
  const word = text
    .trim()
    .toLowerCase()
    .replace(/^https:\/\/\S+\/channels\//, '')
  if (word === 'latest' || word === 'stable') return word
  const found = /^v?(\d{1,3}\.\d{1,3})(?:\.x|(\.\d{1,3}))?$/.exec(word)
  return found === null ? null : `v${String(found[1])}${found[2] ?? ''}`
}

/** Only the fields needed to resolve the alias. The rest of the spec may be invalid. */
const AliasFieldsSchema = z.object({
  cluster: z.string().catch(''),
  k3s: z.object({
    version: z.string(),
    origin: z.enum(['release', 'cache', 'file']).catch('release'),
    sha256: z.unknown().optional(),
    images: z.unknown().optional(),
  }),
})

/** Returns a spec's version alias, or null if it has a release tag or an unrecognized version. */
export const versionAliasIn = (spec: unknown): VersionAliasQuery | null => {
  const { data } = AliasFieldsSchema.safeParse(spec)
  if (data === undefined) return null
  const { cluster, k3s } = data
  const word = parseAlias(k3s.version)
  const isPinned = k3s.sha256 !== undefined || k3s.images !== undefined
  return word === null ? null : { word, typed: k3s.version, cluster, origin: k3s.origin, isPinned }
}

/** Returns the spec with its version alias replaced by a release tag. */
export const withK3sVersion = (spec: unknown, version: string): unknown => {
  const { k3s, ...others } = spec as { readonly k3s: object }
  return { ...others, k3s: { ...k3s, version } }
}
