import { buildHost } from '@drover/test/kit/builders/host.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { resolveShutdownOrder } from './shutdown-order.ts'

const stopsLast = ({ addons = [] as object[], isNew = false }) => {
  const { input } = buildPlannerInput({
    hosts: [buildHost({ name: 'one' })],
    spec: buildSpec({ shutdownGraceSeconds: 60, addons }),
  })
  const { storageStopsLast: _chosen, ...previous } = input.resolved
  const earlier = isNew ? { previous: null } : { previous, approved: input.spec, followsAddresses: true }
  return resolveShutdownOrder({ ...input, ...earlier }).storageStopsLast === true
}

it('storage stops last in a new cluster, and a running one is restarted for that only if it has Longhorn', () => {
  expect(stopsLast({ isNew: true })).toBe(true)
  expect(stopsLast({})).toBe(false)
  expect(stopsLast({ addons: [{ name: 'longhorn' }] })).toBe(true)
})
