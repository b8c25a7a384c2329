import { compareK3sVersions } from '../../k3s/version.ts'
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { VersionAliasQuery } from './version-alias.ts'

/** The release that a version alias resolves to, with the note for the plan. */
export type FoundRelease = { readonly word: string; readonly version: string; readonly note: Finding }

/** The release that a version alias resolves to, or the reason why there is none. */
export type ReleaseChoice =
  | FoundRelease
  | { readonly word: string; readonly version: null; readonly reason: string }

/** The result of looking up a version alias upstream: the URL, and the release or the failure. */
export type UpstreamLookup = { readonly url: string } & (
  | { readonly version: string }
  | {
      readonly version: null
      readonly failure: string
      /** Set if upstream didn't know the alias and returned its stable release instead. */
      readonly stable?: string
    }
)

/** The sources from which a version alias is resolved. */
export type ReleaseSources = {
  /** The version previously approved for the same alias, or null. */
  readonly approved: string | null
  /** True if the user asked for a newer release. */
  readonly upgrade: boolean
  /** The versions whose binary is in the coordinator's cache. */
  readonly cached: readonly string[]
  /** Null if upstream wasn't queried. */
  readonly upstream: UpstreamLookup | null
}

/** True if the version alias must be looked up upstream. */
export const needsUpstreamLookup = (
  { origin, isPinned }: VersionAliasQuery,
  { approved, upgrade }: Pick<ReleaseSources, 'approved' | 'upgrade'>,
): boolean => origin === 'release' && !isPinned && (approved === null || upgrade)

const PINNED_ERROR =
  'must be a complete release tag such as v1.36.2+k3s1, because k3s.sha256 and k3s.images belong to one release'

const toReleaseChoice = (alias: string, level: Finding['level'], message: Message): ReleaseChoice => ({
  word: alias,
  version: String(message.args['version']),
  note: { level, said: message, on: [] },
})

const lineOf = (alias: string): string | null => (alias.startsWith('v') ? alias.slice(1) : null)

const releaseMessage = (alias: string, version: string): Message => {
  const line = lineOf(alias)
  if (line !== null) return createMessage('spec.release.line', { version, line })
  return createMessage(alias === 'stable' ? 'spec.release.stable' : 'spec.release.latest', { version })
}

/** True if the alias could stand for this version. */
const matchesAlias = (alias: string, version: string): boolean =>
  lineOf(alias) === null || version.startsWith(`${alias}.`) || version.startsWith(`${alias}+`)

const newestVersion = (versions: readonly string[]): string | undefined =>
  versions.toSorted(compareK3sVersions).at(-1)

/** Explains why no release was found, and which ones are available. */
const reasonFor = (alias: string, { cached, upstream }: ReleaseSources): string => {
  const line = lineOf(alias)
  const other = newestVersion(cached)
  const has = `the coordinator's cache has no k3s${line === null ? '' : ` ${line}`}${other === undefined ? '' : ` (the newest there is ${other})`}`
  if (upstream === null || upstream.version !== null)
    return `can't be found: ${has}. Import one with drover artifacts import k3s --version TAG`
  return upstream.stable === undefined
    ? `can't be looked up (${upstream.url}: ${upstream.failure}), and ${has}. Type a complete release tag such as v1.36.2+k3s1`
    : `isn't a release of k3s that ${upstream.url} knows, and ${has}. The stable release is ${upstream.stable}`
}

/** Uses the upstream release, or else the newest matching one in the cache. */
const find = (alias: string, sources: ReleaseSources): ReleaseChoice => {
  const { cached, upstream } = sources
  if (upstream !== null && upstream.version !== null)
    return toReleaseChoice(alias, 'note', releaseMessage(alias, upstream.version))
  const version = newestVersion(cached.filter((one) => matchesAlias(alias, one)))
  if (version === undefined) return { word: alias, version: null, reason: reasonFor(alias, sources) }
  if (upstream === null)
    return toReleaseChoice(alias, 'note', createMessage('spec.release.cached', { version }))
  const { url, failure } = upstream
  return toReleaseChoice(
    alias,
    'asks',
    createMessage('spec.release.unasked', { version, word: alias, url, reason: failure }),
  )
}

/**
 * Resolves a version alias to a release. The approved release stays until the user asks for an upgrade, and
 * is never replaced by an older one.
 */
export const chooseRelease = (
  { word: alias, isPinned }: VersionAliasQuery,
  sources: ReleaseSources,
): ReleaseChoice => {
  const { approved, upgrade, upstream } = sources
  if (isPinned) return { word: alias, version: null, reason: PINNED_ERROR }
  if (approved !== null && !upgrade)
    return toReleaseChoice(
      alias,
      'note',
      createMessage('spec.release.kept', { version: approved, word: alias }),
    )
  const found = find(alias, sources)
  if (approved === null || (found.version !== null && compareK3sVersions(found.version, approved) >= 0))
    return found
  if (upstream === null || upstream.version !== null)
    return toReleaseChoice(
      alias,
      'note',
      createMessage('spec.release.still', { version: approved, word: alias }),
    )
  const { url, failure } = upstream
  return toReleaseChoice(
    alias,
    'asks',
    createMessage('spec.release.unsought', { version: approved, word: alias, url, reason: failure }),
  )
}
