import { rmSync } from 'node:fs'
import type { FinalRecord, HostWriter } from '@drover/agent'
import type { StepKind, StepParams, TypedOrder } from '@drover/protocol'
import { executeStepOnFakeHost, prepareHostForStepTest } from '../../contracts/step/execute-order.ts'
import { createFakeHostDir, fakeHostAt, orderForCase } from '../../contracts/step/step-case.ts'
import { connectFakeHost } from './agent-host.ts'
import type { ControlPlane } from './control-plane.ts'
import { writeHostCertificates } from './pki.ts'

export type StepOptions = {
  /** Replaces the host, for example to add overrides. */
  readonly host?: HostWriter
  readonly secrets?: Readonly<Record<string, string>>
  readonly progress?: (progress: { readonly detail: string }) => void
  /** Replaces fields of the order, such as its ID. */
  readonly order?: Partial<TypedOrder>
}

/** A fake server of the cluster `home`, whose Kubernetes API is real. */
export type TestHost = {
  readonly root: string
  readonly host: HostWriter
  /** Runs a step with the real runner and a new journal. `params` replace those of `STEP_TEST_PARAMS`. */
  readonly runStep: <K extends StepKind>(
    kind: K,
    params?: Partial<StepParams<K>>,
    options?: StepOptions,
  ) => Promise<FinalRecord>
}

export const createTestHost = async (plane: ControlPlane, node: string): Promise<TestHost> => {
  const root = createFakeHostDir()
  // This step needs only a running k3s.
  await prepareHostForStepTest(root, 'kubeconfig.read')
  await writeHostCertificates(root, node, plane.pki)
  const host = connectFakeHost(fakeHostAt(root), root, plane)
  let count = 0
  const runStep: TestHost['runStep'] = (kind, params = {}, { order: fields, ...options } = {}) => {
    count += 1
    const typical = orderForCase(kind, count)
    const order = { ...typical, params: { ...typical.params, ...params }, ...fields } as TypedOrder
    rmSync(`${root}.journal`, { recursive: true, force: true })
    return executeStepOnFakeHost({ root, order, host, ...options })
  }
  return { root, host, runStep }
}
