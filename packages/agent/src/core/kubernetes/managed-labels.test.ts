import { describe, expect, it } from 'vitest'
import { mergePatch } from '../../../../../test/kit/k3s-double/src/api/kube-object.ts'
import {
  managedLabelsOf,
  hasDesiredLabels,
  type LabelledNode,
  LabelledNodeSchema,
  buildLabelsPatch,
} from './managed-labels.ts'

const NOT_READY = {
  key: 'node.kubernetes.io/not-ready',
  effect: 'NoSchedule',
  timeAdded: '2026-12-20T14:03:00Z',
}

const node = (labels: object = {}, taints: readonly object[] = []): LabelledNode =>
  LabelledNodeSchema.parse({
    metadata: { name: 'two', resourceVersion: '7', labels: { 'kubernetes.io/os': 'linux', ...labels } },
    spec: { taints },
  })

const applyLabels = (to: LabelledNode, given: readonly string[], gone?: readonly string[]): LabelledNode =>
  LabelledNodeSchema.parse(mergePatch(to, buildLabelsPatch(to, { given, gone })))

const GIVEN = ['disk=ssd', 'tier=web', 'dedicated=web:NoSchedule']
const labelled = applyLabels(node({ mine: '1' }, [NOT_READY]), GIVEN)

describe('managed Node labels and taints', () => {
  it('adds labels and taints alongside existing ones and records them as managed', () => {
    expect(labelled.metadata.labels).toMatchObject({ mine: '1', tier: 'web', disk: 'ssd' })
    expect(labelled.spec.taints).toEqual([
      { ...NOT_READY, value: '' },
      { key: 'dedicated', value: 'web', effect: 'NoSchedule' },
    ])
    expect(managedLabelsOf(labelled)).toEqual(GIVEN)
    expect([
      hasDesiredLabels(labelled, { given: GIVEN }),
      hasDesiredLabels(labelled, { given: ['tier=web'] }),
    ]).toEqual([true, false])
  })

  it('applying an empty label list removes only the labels and taints that Drover set', () => {
    const bare = applyLabels(labelled, [])
    expect(bare.metadata.labels).toEqual({ 'kubernetes.io/os': 'linux', mine: '1' })
    expect(bare.metadata.annotations).toEqual({})
    expect(bare.spec.taints.map(({ key }) => key)).toEqual([NOT_READY.key])
    expect(hasDesiredLabels(bare, { given: [] })).toBe(true)
  })

  it('replaces the value of a managed label or taint', () => {
    const other = applyLabels(labelled, ['tier=db', 'dedicated=db:NoSchedule'])
    expect(other.metadata.labels).toEqual({
      'kubernetes.io/os': 'linux',
      mine: '1',
      tier: 'db',
      'drover/given': 'spec',
    })
    expect(other.spec.taints.slice(1)).toEqual([{ key: 'dedicated', value: 'db', effect: 'NoSchedule' }])
  })

  it('a Node label whose value a user changed is kept, even after it is removed from the spec', () => {
    const changed = LabelledNodeSchema.parse(mergePatch(labelled, { metadata: { labels: { tier: 'mine' } } }))
    expect(managedLabelsOf(changed)).toEqual(['disk=ssd', 'dedicated=web:NoSchedule'])
    expect(hasDesiredLabels(changed, { given: GIVEN })).toBe(false)
    expect(applyLabels(changed, []).metadata.labels).toMatchObject({ tier: 'mine' })
  })

  it("labels and taints explicitly listed for removal are removed, even if Drover didn't record them", () => {
    const old = node({ tier: 'web', mine: '1' }, [{ key: 'dedicated', value: 'web', effect: 'NoSchedule' }])
    const gone = ['tier=web', 'dedicated=web:NoSchedule', 'mine=2']
    expect([hasDesiredLabels(old, { given: [] }), hasDesiredLabels(old, { given: [], gone })]).toEqual([
      true,
      false,
    ])
    const bare = applyLabels(old, [], gone)
    expect([bare.metadata.labels, bare.spec.taints]).toEqual([{ 'kubernetes.io/os': 'linux', mine: '1' }, []])
  })

  it("no Node label counts as set by Drover when Drover's annotation is corrupt", () => {
    const annotations = { 'drover/given': '["kubernetes.io/os=linux", "no word"]' }
    const corrupted = LabelledNodeSchema.parse(mergePatch(labelled, { metadata: { annotations } }))
    expect(managedLabelsOf(corrupted)).toEqual([])
    expect(applyLabels(corrupted, []).metadata.labels).toMatchObject({
      'kubernetes.io/os': 'linux',
      tier: 'web',
    })
  })
})
