import { describe, expect, it } from 'vitest'
import { mergePatch } from '../../../../../test/kit/k3s-double/src/api/kube-object.ts'
import { givenWords, isAsGiven, type MarkedNode, MarkedNodeSchema, patchFor } from './given-words.ts'

const NOT_READY = {
  key: 'node.kubernetes.io/not-ready',
  effect: 'NoSchedule',
  timeAdded: '2026-12-20T14:03:00Z',
}

const node = (labels: object = {}, taints: readonly object[] = []): MarkedNode =>
  MarkedNodeSchema.parse({
    metadata: { name: 'two', resourceVersion: '7', labels: { 'kubernetes.io/os': 'linux', ...labels } },
    spec: { taints },
  })

const give = (to: MarkedNode, given: readonly string[], gone?: readonly string[]): MarkedNode =>
  MarkedNodeSchema.parse(mergePatch(to, patchFor(to, { given, gone })))

const GIVEN = ['disk=ssd', 'tier=web', 'dedicated=web:NoSchedule']
const whole = give(node({ mine: '1' }, [NOT_READY]), GIVEN)

describe('managed Node labels and taints', () => {
  it('adds labels and taints alongside existing ones and records them as managed', () => {
    expect(whole.metadata.labels).toMatchObject({ mine: '1', tier: 'web', disk: 'ssd' })
    expect(whole.spec.taints).toEqual([
      { ...NOT_READY, value: '' },
      { key: 'dedicated', value: 'web', effect: 'NoSchedule' },
    ])
    expect(givenWords(whole)).toEqual(GIVEN)
    expect([isAsGiven(whole, { given: GIVEN }), isAsGiven(whole, { given: ['tier=web'] })]).toEqual([
      true,
      false,
    ])
  })

  it('removes only the labels and taints that Drover manages', () => {
    const bare = give(whole, [])
    expect(bare.metadata.labels).toEqual({ 'kubernetes.io/os': 'linux', mine: '1' })
    expect(bare.metadata.annotations).toEqual({})
    expect(bare.spec.taints.map(({ key }) => key)).toEqual([NOT_READY.key])
    expect(isAsGiven(bare, { given: [] })).toBe(true)
  })

  it('replaces the value of a managed label or taint', () => {
    const other = give(whole, ['tier=db', 'dedicated=db:NoSchedule'])
    expect(other.metadata.labels).toEqual({
      'kubernetes.io/os': 'linux',
      mine: '1',
      tier: 'db',
      'drover/given': 'spec',
    })
    expect(other.spec.taints.slice(1)).toEqual([{ key: 'dedicated', value: 'db', effect: 'NoSchedule' }])
  })

  it('keeps a label that a user has changed, even after it leaves the spec', () => {
    const changed = MarkedNodeSchema.parse(mergePatch(whole, { metadata: { labels: { tier: 'mine' } } }))
    expect(givenWords(changed)).toEqual(['disk=ssd', 'dedicated=web:NoSchedule'])
    expect(isAsGiven(changed, { given: GIVEN })).toBe(false)
    expect(give(changed, []).metadata.labels).toMatchObject({ tier: 'mine' })
  })

  it('removes unrecorded labels and taints that the order lists as gone', () => {
    const old = node({ tier: 'web', mine: '1' }, [{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }])
    const gone = ['tier=web', 'dedicated=web:NoSchedule', 'mine=2']
    expect([isAsGiven(old, { given: [] }), isAsGiven(old, { given: [], gone })]).toEqual([true, false])
    const bare = give(old, [], gone)
    expect([bare.metadata.labels, bare.spec.taints]).toEqual([{ 'kubernetes.io/os': 'linux', mine: '1' }, []])
  })

  it('treats no labels as managed when the annotation is corrupt', () => {
    const annotations = { 'drover/given': '["kubernetes.io/os=linux", "no word"]' }
    const spoilt = MarkedNodeSchema.parse(mergePatch(whole, { metadata: { annotations } }))
    expect(givenWords(spoilt)).toEqual([])
    expect(give(spoilt, []).metadata.labels).toMatchObject({ 'kubernetes.io/os': 'linux', tier: 'web' })
  })
})
