import { compareVersions, type Finding, type Said, say } from '@drover/protocol'
import type { ReleaseAsked } from './release-asked.ts'

/** The release that a version alias resolves to, with the note for the plan. */
export type FoundRelease = { readonly word: string; readonly version: string; readonly note: Finding }

/** The release that a version alias resolves to, or the reason why there is none. */
export type Release =
  | FoundRelease
  | { readonly word: string; readonly version: null; readonly reason: string }

/** The result of looking up a version alias upstream: the URL, and the release or the failure. */
export type Upstream = { readonly url: string } & (
  | { readonly version: string }
  | {
      readonly version: null
      readonly failure: string
      /** The stable release, if upstream returned that instead. */
      readonly stable?: string
    }
)

/** The sources from which a version alias is resolved. */
export type Releases = {
  /** The version previously approved for the same alias, or null. */
  readonly approved: string | null
  /** True if the user asked for a newer release. */
  readonly upgrade: boolean
  /** The versions whose binary is in the coordinator's cache. */
  readonly cached: readonly string[]
  /** Null if upstream wasn't queried. */
  readonly upstream: Upstream | null
}

/** True if the version alias must be looked up upstream. */
export const asksUpstream = (
  { origin, isPinned }: ReleaseAsked,
  { approved, upgrade }: Pick<Releases, 'approved' | 'upgrade'>,
): boolean => origin === 'release' && !isPinned && (approved === null || upgrade)

const PINNED =
  'must be a complete release tag such as v1.36.2+k3s1, because k3s.sha256 and k3s.images belong to one release'

const chosen = (word: string, level: Finding['level'], said: Said): Release => ({
  word,
  version: String(said.args['version']),
  note: { level, said, on: [] },
})

const lineOf = (word: string): string | null => (word.startsWith('v') ? word.slice(1) : null)

const saidOf = (word: string, version: string): Said => {
  const line = lineOf(word)
  if (line !== null) return say('spec.release.line', { version, line })
  return say(word === 'stable' ? 'spec.release.stable' : 'spec.release.latest', { version })
}

/** True if the alias could stand for this version. */
const isOf = (word: string, version: string): boolean =>
  lineOf(word) === null || version.startsWith(`${word}.`) || version.startsWith(`${word}+`)

const newest = (versions: readonly string[]): string | undefined => versions.toSorted(compareVersions).at(-1)

/** Explains why no release was found, and which ones are available. */
const reasonFor = (word: string, { cached, upstream }: Releases): string => {
  const [line, other] = [lineOf(word), newest(cached)]
  const has = `the coordinator's cache has no k3s${line === null ? '' : ` ${line}`}${other === undefined ? '' : ` (the newest there is ${other})`}`
  if (upstream === null || upstream.version !== null)
    return `can't be found: ${has}. Import one with drover artifacts import k3s --version TAG`
  return upstream.stable === undefined
    ? `can't be looked up (${upstream.url}: ${upstream.failure}), and ${has}. Type a complete release tag such as v1.36.2+k3s1`
    : `isn't a release of k3s that ${upstream.url} knows, and ${has}. The stable release is ${upstream.stable}`
}

/** Uses the upstream release, or else the newest matching one in the cache. */
const find = (word: string, releases: Releases): Release => {
  const { cached, upstream } = releases
  if (upstream !== null && upstream.version !== null)
    return chosen(word, 'note', saidOf(word, upstream.version))
  const version = newest(cached.filter((one) => isOf(word, one)))
  if (version === undefined) return { word, version: null, reason: reasonFor(word, releases) }
  if (upstream === null) return chosen(word, 'note', say('spec.release.cached', { version }))
  const { url, failure } = upstream
  return chosen(word, 'asks', say('spec.release.unasked', { version, word, url, reason: failure }))
}

/**
 * Resolves a version alias to a release. The approved release stays until the user asks for an upgrade, and
 * is never replaced by an older one.
 */
export const chooseRelease = ({ word, isPinned }: ReleaseAsked, releases: Releases): Release => {
  const { approved, upgrade, upstream } = releases
  if (isPinned) return { word, version: null, reason: PINNED }
  if (approved !== null && !upgrade)
    return chosen(word, 'note', say('spec.release.kept', { version: approved, word }))
  const found = find(word, releases)
  if (approved === null || (found.version !== null && compareVersions(found.version, approved) >= 0))
    return found
  if (upstream === null || upstream.version !== null)
    return chosen(word, 'note', say('spec.release.still', { version: approved, word }))
  const { url, failure } = upstream
  return chosen(word, 'asks', say('spec.release.unsought', { version: approved, word, url, reason: failure }))
}
