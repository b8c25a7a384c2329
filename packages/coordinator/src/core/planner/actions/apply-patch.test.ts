import { deepFreeze } from '@drover/test/kit/builders/deep-freeze.ts'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { buildClusterView } from '@drover/test/kit/builders/planner-input.ts'
import { describe, expect, it } from 'vitest'
import { applyPatches, predictedEffectOf } from './apply-patch.ts'

const ONE = hostIdOf('one')
const view = deepFreeze(buildClusterView('home', [buildHost({ name: 'one', online: false })]))

describe('applyPatches', () => {
  it('replaces facts entirely, timestamps them and marks the host online', () => {
    const next = applyPatches(view, [{ hosts: { [ONE]: { images: { a: 'b' } } }, cluster: { api: 'up' } }], 7)
    expect(next.hosts[ONE]?.own).toMatchObject({ images: { a: 'b' }, binary: null })
    expect(next.hosts[ONE]?.seenAt).toBe(7)
    expect(next.hosts[ONE]?.online).toEqual({ value: true, seenAt: 7 })
    expect(next.facts).toEqual({ api: { value: 'up', seenAt: 7 } })
  })

  it('ignores unknown hosts, and changes nothing for an empty patch', () => {
    expect(applyPatches(view, [{ hosts: { [hostIdOf('gone')]: { node: 'ready' } } }], 7)).toEqual(view)
    expect(applyPatches(view, [{}], 7)).toEqual(view)
  })

  it('predicts no effect for an unknown step kind', () => {
    const why = { code: 'wait.node.ends', args: {} } as const
    expect(
      predictedEffectOf(view, {
        key: 'x@y#{}',
        kind: 'x' as never,
        host: ONE,
        params: {},
        class: 'prepare',
        why,
        change: null,
      }),
    ).toEqual({})
  })
})
