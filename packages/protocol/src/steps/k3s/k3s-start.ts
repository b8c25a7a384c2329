import * as z from 'zod'
import { MAX_ETCD_MEMBERS } from '../../base/datastore.ts'
import type { SelfReportedFacts } from '../../facts/index.ts'
import { ClusterNameSchema, Sha256Schema } from '../../base/ids.ts'
import { k3sUnitOf } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { predictDriftRepaired } from '../../facts/drift.ts'
import type { HostFacts, HostView } from '../../facts/view.ts'
import { EXAMPLE_CLUSTER } from '../examples.ts'

/** The params that determine the state of the running unit. */
type StartParams = {
  readonly role: 'server' | 'agent'
  readonly incarnation: number
  readonly datastore: 'sqlite' | 'etcd'
  readonly shared?: number | undefined
  readonly certificates?: number | undefined
}

const runningK3s = (
  { role, incarnation, datastore, shared, certificates }: StartParams,
  own?: SelfReportedFacts,
): NonNullable<SelfReportedFacts['k3s']> => {
  const runs = own?.binary?.version
  const renewed = certificates ?? own?.k3s?.certificates
  return {
    role,
    state: 'active',
    wasActive: true,
    current: true,
    incarnation,
    ...(runs === undefined ? {} : { runs }),
    ...(renewed === undefined ? {} : { certificates: renewed }),
    ...(role === 'server' ? { datastore } : { shared: shared ?? 0 }),
  }
}

const predictRepairs = (host: HostView | undefined): Partial<SelfReportedFacts> => ({
  ...predictDriftRepaired(host, ['datastore', 'start']),
  ...(host?.own.health ? { health: null } : {}),
  ...(host?.own.nodePassword ? { nodePassword: null } : {}),
})

const labelsAfterStart = (external: Partial<Pick<HostFacts, 'node' | 'given'>> = {}): HostFacts['given'] =>
  external.node === 'absent' ? [] : (external.given ?? [])

/** Starts the k3s unit, or restarts it if its settings are outdated, and waits until it is up. */
export const k3sStartStep = defineStep({
  kind: 'k3s.start',
  summary:
    'Enables and starts the k3s service, restarts it if its settings have changed, repairs a first start that was interrupted, and lets a server whose etcd member was removed join again; gives k3s new certificates if asked to.',
  params: () =>
    z.strictObject({
      role: z.enum(['server', 'agent']),
      cluster: ClusterNameSchema,
      incarnation: z.int().min(1),
      initialises: z.boolean().describe('true only for the first server'),
      datastore: z.enum(['sqlite', 'etcd']).describe('of the cluster'),
      shared: z
        .int()
        .min(1)
        .optional()
        .describe('of an agent, the revision of the settings that it takes over from its servers'),
      certificates: z
        .int()
        .min(1)
        .optional()
        .describe('which certificates k3s has to run with: it makes new ones where it has older ones'),
      restartFor: z
        .string()
        .regex(/^[A-Za-z0-9]{1,48}$/)
        .optional()
        .describe('the fault that a restart repairs: k3s restarts even if its settings are current'),
      keepsBinary: z
        .literal(true)
        .optional()
        .describe('restart the binary that runs now, and leave the one of an upgrade waiting'),
      noWait: z
        .literal(true)
        .optional()
        .describe("don't wait until it is up, because etcd has no quorum until another server starts too"),
      ca: Sha256Schema.optional().describe(
        "the cluster's CA, which the tokens of a joiner name; only in the order, once a server has reported it",
      ),
      voters: z
        .array(z.strictObject({ name: z.string().min(1).max(300), peer: z.string().max(300) }))
        .max(MAX_ETCD_MEMBERS)
        .optional()
        .describe(
          'the names and peer URLs of the other etcd voters, which a server asks whether its member was removed; only in the order',
        ),
    }),
  result: () => z.strictObject({ seconds: z.int(), cured: z.boolean() }),
  class: ({ role, initialises }) => (role === 'agent' ? 'prepare' : initialises ? 'disrupt' : 'membership'),
  // `restartFor` and `noWait` needn't match the approved plan, because they depend on the current state. For
  // example, a k3s that was frozen at planning time may have stopped by the time this step runs.
  approvalIdentity: ({ restartFor: _reason, noWait: _noWait, ...params }, host) => [host, params],
  describe: (params) =>
    createMessage(params.role === 'server' ? 'step.k3s.start.server' : 'step.k3s.start.agent', {
      cluster: params.cluster,
    }),
  touches: (params) => [{ what: 'unit', name: `${k3sUnitOf(params.role)}.service`, how: 'changed' }],
  effect: (view, host, params) => {
    const { role, datastore } = params
    if (params.keepsBinary === true) return {}
    const isMember = role === 'server' && datastore === 'etcd'
    const repaired = predictRepairs(view.hosts[host])
    if (params.noWait === true) {
      const k3s = runningK3s({ ...params, certificates: undefined }, view.hosts[host]?.own)
      return { hosts: { [host]: { ...repaired, k3s: { ...k3s, state: 'starting' } } } }
    }
    return {
      hosts: {
        [host]: {
          ...repaired,
          k3s: runningK3s(params, view.hosts[host]?.own),
          // A new Node gets its labels and taints from the k3s config, but they aren't marked as
          // Drover-managed yet, so predict an empty list.
          given: labelsAfterStart(view.hosts[host]?.external),
          ...(isMember ? { etcd: 'voter' as const, listed: 'voter' as const } : {}),
        },
      },
      ...(role === 'server' ? { cluster: { api: 'up' as const } } : {}),
    }
  },
  timeout: 600_000,
  undo: 'undoes',
  example: {
    role: 'server',
    cluster: EXAMPLE_CLUSTER,
    incarnation: 1,
    initialises: true,
    datastore: 'sqlite',
  },
})
