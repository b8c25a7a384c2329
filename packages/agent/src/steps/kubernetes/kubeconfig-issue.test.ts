import type { TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { orderForCase, type StepTestCase } from '@drover/test/contracts/step/step-case.ts'
import { readHostState, updateHostState } from '@drover/test/kit/fake-host/host-state.ts'
import { expect, it } from 'vitest'
import { REQUESTS_PATH } from '../../core/kubernetes/kubeconfig.ts'
import { evaluatePolicy, parseHostPolicy } from '../../core/policy.ts'

const ID = 'kc-e49474fe099c0b2b'
const fresh = createPreparedHostFactory()
const run = (root: string, kind: StepTestCase, params: object) => {
  const order = orderForCase(kind, 'remove' in params ? 2 : 1)
  return executeStepOnFakeHost({
    root,
    order: { ...order, params: { ...order.params, ...params } } as TypedOrder,
  })
}
const objectNames = (root: string): string[] =>
  Object.keys(readHostState(root).objects).map((path) => path.split('/').slice(-2).join('/'))

it("kubeconfig.issue submits no request whose subject isn't its user's", async () => {
  const root = await fresh('kubeconfig.issue')
  expect(await run(root, 'kubeconfig.issue', { user: 'ben' })).toMatchObject({ type: 'FAILED' })
  expect(objectNames(root)).toEqual([])
})

it("kubeconfig.issue doesn't approve another request that has the same name", async () => {
  const root = await fresh('kubeconfig.issue')
  const objects = { [`${REQUESTS_PATH}/drover-${ID}`]: { spec: { request: 'b3RoZXI=' } } }
  updateHostState(root, (state) => Object.assign(state, { objects }))
  expect(await run(root, 'kubeconfig.issue', {})).toMatchObject({ type: 'FAILED' })
  expect(readHostState(root).objects).toEqual(objects)
})

it.each([
  ['revoked', { remove: [ID], expiredAt: 0 }],
  ['expired', { remove: [] }],
])('kubeconfig.revoke deletes the bindings of a kubeconfig only once it is %s', async (_, params) => {
  const root = await fresh('kubeconfig.revoke')
  const kept = await run(root, 'kubeconfig.revoke', { expiredAt: 0, find: [ID] })
  expect(kept).toMatchObject({ result: { missing: [] } })
  expect(await run(root, 'kubeconfig.revoke', { ...params, find: [ID] })).toMatchObject({
    result: { missing: [ID] },
  })
  expect(objectNames(root)).toEqual([
    `certificatesigningrequests/drover-${ID}`,
    'clusterroles/drover-node-reader',
  ])
})

it('a policy that denies the admin kubeconfig also denies personal ones, but not their revocation', () => {
  const file = parseHostPolicy({ version: 1, deny_types: ['kubeconfig.read'] })
  const codeOf = (kind: string) => evaluatePolicy({ kind, class: 'prepare', veto: false, file })?.code
  expect([codeOf('kubeconfig.issue'), codeOf('kubeconfig.revoke')]).toEqual(['order.policy', undefined])
})
