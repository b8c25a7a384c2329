import { VALID_SPEC, validSpecReplacing } from '@drover/test/kit/builders/spec-errors.ts'
import { describe, expect, it } from 'vitest'
import { parseSpec } from '../parse/parse-spec.ts'

const aliasIn = (text: string): unknown => {
  const parsed = parseSpec(text)
  return parsed.spec === null ? parsed.asked : null
}
const version = (typed: string): string => validSpecReplacing('v1.36.2+k3s1', typed)

describe('version aliases', () => {
  it.each([
    ['latest', 'latest'],
    ['Stable', 'stable'],
    ['1.36', 'v1.36'],
    ['1.30', 'v1.30'],
    ['v1.36', 'v1.36'],
    ['v1.36.x', 'v1.36'],
    ['1.36.2', 'v1.36.2'],
    ['v1.36.2', 'v1.36.2'],
    ['https://update.k3s.io/v1-release/channels/stable', 'stable'],
  ])('the k3s version %s is read as the alias %s', (typed, word) => {
    expect(aliasIn(version(typed))).toEqual({
      word,
      typed,
      cluster: 'prod',
      origin: 'release',
      isPinned: false,
    })
  })

  it('finds no alias in a release tag or an unrecognized version', () => {
    expect(aliasIn(VALID_SPEC)).toBeNull()
    for (const typed of ['newest', 'testing', '1', '36', 'v1.36.2.1', '[stable]', '{ a: stable }', 'stable!'])
      expect(aliasIn(version(typed))).toBeUndefined()
  })

  it("a parsed version alias includes the spec's k3s origin and whether it pins hashes", () => {
    const text = version('stable').replace('release', 'cache')
    expect(aliasIn(text)).toMatchObject({ origin: 'cache', isPinned: false })
    expect(
      aliasIn(version('stable').replace('origin: release', `sha256: { amd64: ${'a'.repeat(64)} }`)),
    ).toMatchObject({ origin: 'release', isPinned: true })
  })
})

describe('a spec with a resolved version alias', () => {
  const note = { level: 'note', said: { code: 'spec.release.latest', args: {} }, on: [] } as const

  it('a resolved version alias is replaced by its release tag, with a note about the choice', () => {
    const release = { word: 'latest', version: 'v1.36.9+k3s1', note }
    const parsed = parseSpec(version('latest').replace('count: 1', 'count: "1"'), release)
    expect(parsed).toMatchObject({
      spec: { k3s: { version: 'v1.36.9+k3s1', origin: 'release' } },
      versionWord: 'latest',
      notes: [note],
    })
    expect(parseSpec(VALID_SPEC, release)).toMatchObject({
      spec: { k3s: { version: 'v1.36.2+k3s1' } },
      versionWord: null,
      notes: [],
    })
  })

  it('validates the spec against the resolved release', () => {
    const { faults } = parseSpec(version('1.27'), { word: 'v1.27', version: 'v1.27.9+k3s1', note })
    expect(faults.map(({ reason }) => reason)).toEqual([expect.stringMatching(/^is too old: /)])
  })

  it('reports an unresolved alias together with the other errors', () => {
    const text = version('latest').replace('disable', 'tls-san')
    const { faults } = parseSpec(text, { word: 'latest', version: null, reason: 'nobody knows' })
    expect(faults.map(({ line, path, value }) => [line, path, value])).toEqual([
      [2, 'k3s.version', 'latest'],
      [8, 'options.tls-san', null],
    ])
  })
})
