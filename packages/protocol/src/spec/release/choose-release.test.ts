import { formatMessage } from '../../messages/format-message.ts'
import { describe, expect, it } from 'vitest'
import {
  needsUpstreamLookup,
  chooseRelease,
  type ReleaseSources,
  type UpstreamLookup,
} from './choose-release.ts'
import type { VersionAliasQuery } from './version-alias.ts'

const URL = 'https://update.example/stable'
const unreachable: UpstreamLookup = { url: URL, version: null, failure: 'no answer within 3 s' }
const upstreamWith = (version: string): UpstreamLookup => ({ url: URL, version })

/** Returns the chosen version with its note and level, or null with the reason. */
const choose = (
  word: string,
  releases: Partial<ReleaseSources>,
  asked: Partial<VersionAliasQuery> = {},
): readonly [string | null, string] => {
  const chosen = chooseRelease(
    { word, typed: word, cluster: 'home', origin: 'release', isPinned: false, ...asked },
    { approved: null, upgrade: false, cached: [], upstream: null, ...releases },
  )
  if (chosen.version === null) return [null, chosen.reason]
  const { level, said: message } = chosen.note
  return [chosen.version, `${level} ${formatMessage(message)}`]
}

describe('with upstream access', () => {
  it.each([
    ['stable', 'note k3s v1.36.2+k3s1, the release that k3s calls stable now'],
    ['latest', 'note k3s v1.36.2+k3s1, the newest release'],
    ['v1.36', 'note k3s v1.36.2+k3s1, the newest stable release of 1.36'],
    ['v1.36.2', 'note k3s v1.36.2+k3s1, the newest stable release of 1.36.2'],
  ])('resolves the alias %s from upstream', (word, expected) => {
    expect(choose(word, { upstream: upstreamWith('v1.36.2+k3s1'), cached: ['v1.36.1+k3s1'] })).toEqual([
      'v1.36.2+k3s1',
      expected,
    ])
  })

  it('an alias is looked up upstream on a first plan or upgrade, unless the spec pins hashes', () => {
    const asked: VersionAliasQuery = {
      word: 'stable',
      typed: 'stable',
      cluster: 'home',
      origin: 'release',
      isPinned: false,
    }
    const asks = (more: Partial<VersionAliasQuery>, approved: string | null, upgrade: boolean): boolean =>
      needsUpstreamLookup({ ...asked, ...more }, { approved, upgrade })
    expect([asks({}, null, false), asks({}, 'v1.36.1+k3s1', true)]).toEqual([true, true])
    expect([
      asks({}, 'v1.36.1+k3s1', false),
      asks({ origin: 'cache' }, null, true),
      asks({ origin: 'file' }, null, true),
      asks({ isPinned: true }, null, true),
    ]).toEqual([false, false, false, false])
  })
})

describe('with an approved release', () => {
  const approved = 'v1.36.2+k3s1'

  it('a version alias keeps its approved k3s release even when a newer one exists', () => {
    expect(choose('stable', { approved, cached: ['v1.37.0+k3s1'] })).toEqual([
      approved,
      'note k3s v1.36.2+k3s1, as approved for stable; drover plan -f SPEC --upgrade looks for a newer release',
    ])
  })

  it('with --upgrade, a version alias moves to a newer release, but never to an older one', () => {
    const upgrade = true
    expect(choose('stable', { approved, upgrade, upstream: upstreamWith('v1.36.3+k3s1') })[0]).toBe(
      'v1.36.3+k3s1',
    )
    expect(choose('stable', { approved, upgrade, upstream: upstreamWith('v1.36.1+k3s1') })).toEqual([
      approved,
      'note k3s v1.36.2+k3s1, as approved for stable: there is no newer one',
    ])
    expect(choose('stable', { approved, upgrade, upstream: unreachable, cached: ['v1.36.1+k3s1'] })).toEqual([
      approved,
      `asks k3s v1.36.2+k3s1, as approved for stable: a newer one can't be looked up (${URL}: no answer within 3 s)`,
    ])
    expect(choose('stable', { approved, upgrade, cached: [] }, { origin: 'cache' })[0]).toBe(approved)
  })
})

describe('without upstream access', () => {
  const cached = ['v1.35.9+k3s1', 'v1.36.10+k3s1', 'v1.36.9+k3s2', 'v1.36.1+k3s1', 'v1.36.1+k3s3']

  it.each([
    ['latest', 'v1.36.10+k3s1'],
    ['stable', 'v1.36.10+k3s1'],
    ['v1.35', 'v1.35.9+k3s1'],
    ['v1.36.1', 'v1.36.1+k3s3'],
  ])('resolves %s to the newest matching release in the cache', (word, version) => {
    expect(choose(word, { upstream: unreachable, cached })).toEqual([
      version,
      `asks k3s ${version}, the newest in the coordinator's cache: what ${word} means now can't be looked up (${URL}: no answer within 3 s)`,
    ])
    expect(choose(word, { cached }, { origin: 'cache' })).toEqual([
      version,
      `note k3s ${version}, the newest in the coordinator's cache`,
    ])
  })

  it('when no k3s release matches a version alias, the error says which releases are available', () => {
    expect(choose('v1.34', { upstream: unreachable, cached })).toEqual([
      null,
      `can't be looked up (${URL}: no answer within 3 s), and the coordinator's cache has no k3s 1.34 (the newest there is v1.36.10+k3s1). Type a complete release tag such as v1.36.2+k3s1`,
    ])
    expect(
      choose('v1.99', { upstream: { ...unreachable, failure: 'it returned 404', stable: 'v1.36.2+k3s1' } }),
    ).toEqual([
      null,
      `isn't a release of k3s that ${URL} knows, and the coordinator's cache has no k3s 1.99. The stable release is v1.36.2+k3s1`,
    ])
    expect(choose('stable', {}, { origin: 'cache' })).toEqual([
      null,
      "can't be found: the coordinator's cache has no k3s. Import one with drover artifacts import k3s --version TAG",
    ])
  })
})

it('rejects a version alias when the spec pins file hashes', () => {
  expect(choose('stable', { approved: 'v1.36.2+k3s1' }, { isPinned: true })).toEqual([
    null,
    'must be a complete release tag such as v1.36.2+k3s1, because k3s.sha256 and k3s.images belong to one release',
  ])
})
