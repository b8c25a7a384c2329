import type {
  ClusterSpec,
  HostView,
  PlannerInput,
  Request,
  ResolvedConfig,
  Time,
  View,
} from '@drover/protocol'
import {
  resolveConfig,
  type ResolveResult,
} from '../../../packages/coordinator/src/core/planner/resolve/resolve-config.ts'
import { hostIdOf } from './host-id.ts'
import { buildSpec } from './spec.ts'

/** Options for `buildPlannerInput`. To set a host's reported state, set it on that entry of `hosts`. */
export type PlannerInputOptions = {
  readonly hosts: readonly HostView[]
  readonly spec?: ClusterSpec
  readonly now?: Time
  readonly requests?: readonly Request[]
  readonly previous?: ResolvedConfig | null
  /** The previously approved spec. */
  readonly approved?: ClusterSpec
  readonly incarnation?: number
}

/** k3s binary hashes for both architectures. */
export const TEST_ARTIFACTS: ResolvedConfig['artifacts'] = {
  amd64: { binary: 'a'.repeat(64), images: [] },
  arm64: { binary: 'b'.repeat(64), images: [] },
}

/** Builds a cluster view of the given hosts, keyed by the ID derived from each name. */
export const buildClusterView = (cluster: string, hosts: readonly HostView[]): View => ({
  cluster,
  hosts: Object.fromEntries(hosts.map((host) => [hostIdOf(host.name), host])),
  facts: {},
})

/**
 * Chooses roles and addresses for the given hosts with `resolveConfig`, and returns its result together with
 * the planner input.
 */
export const buildPlannerInput = (
  patch: PlannerInputOptions,
): ResolveResult & { readonly input: PlannerInput } => {
  const { hosts, spec = buildSpec(), now = 0, requests = [], previous = null, incarnation = 1 } = patch
  const base = { now, spec, view: buildClusterView(spec.cluster, hosts), requests, open: [], waiting: {} }
  const approved = patch.approved === undefined ? {} : { approved: patch.approved }
  const result = resolveConfig({ ...base, incarnation, artifacts: TEST_ARTIFACTS, previous, ...approved })
  return { ...result, input: { ...base, resolved: result.resolved } }
}
