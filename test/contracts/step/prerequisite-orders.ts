import type { StepKind, StepParams, TypedOrder } from '@drover/protocol'
import { REJOIN_CASE } from './rejoin-case.ts'
import { orderForCase, STEP_TEST_PARAMS, type StepTestCase } from './step-case.ts'

/** Parameter overrides for clusters whose datastore is etcd. */
const ON_ETCD: { readonly [K in 'k3s.config' | 'k3s.start']: StepParams<K> } = {
  'k3s.config': {
    ...STEP_TEST_PARAMS['k3s.config'],
    config: { ...STEP_TEST_PARAMS['k3s.config'].config, 'cluster-init': true },
  },
  'k3s.start': { ...STEP_TEST_PARAMS['k3s.start'], datastore: 'etcd' },
}

const ON_AGENT: typeof ON_ETCD = {
  'k3s.config': {
    role: 'agent',
    claim: { ...STEP_TEST_PARAMS['k3s.config'].claim, seed: STEP_TEST_PARAMS['k3s.stop-pods'].seed },
    config: { server: 'https://10.0.0.12:6443' },
  },
  'k3s.start': { ...STEP_TEST_PARAMS['k3s.start'], role: 'agent', initialises: false },
}

const NEEDS_ETCD: ReadonlySet<StepTestCase> = new Set([
  'etcd.promote',
  'etcd.remove',
  'etcd.leave',
  'etcd.stop',
  'etcd.discard',
  'etcd.compact',
  'etcd.defrag',
  'etcd.disarm',
  'k3s.set-aside',
  'snapshot.take on etcd',
  REJOIN_CASE,
])

/** Builds the message that tells a host to run `before`, a prerequisite step of the test case `of`. */
export const prerequisiteStepOrder = (before: StepKind, of: StepTestCase): TypedOrder => {
  const order = orderForCase(before)
  if (before !== 'k3s.config' && before !== 'k3s.start') return order
  if (of === 'k3s.stop-pods') return { ...order, params: ON_AGENT[before] } as TypedOrder
  return NEEDS_ETCD.has(of) ? ({ ...order, params: ON_ETCD[before] } as TypedOrder) : order
}
