import {
  type Action,
  readCapabilityLevel,
  isStepKind,
  type Json,
  type Order,
  type OrderReport,
  STEPS,
  type View,
} from '@drover/protocol'
import { predictedEffectOf } from '../../../packages/coordinator/src/core/planner/actions/apply-patch.ts'
import { SIM_CERTIFICATE } from '../fake-host/sim-objects.ts'
import { effectOnTargetHost, startsJoiningServer } from '../planner-harness/effects.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'

/** Returns the name of the Node that a step acts on, or an empty string. */
export const nodeNameOf = ({ params }: Order): string =>
  (params as { readonly node?: string } | null)?.node ?? ''

const viewOf = (host: ScriptedHost): View =>
  ({
    cluster: '',
    hosts: {
      [host.id]: {
        name: host.name,
        online: { value: true, seenAt: 0 },
        labels: {},
        arch: 'amd64',
        capability: readCapabilityLevel(host.keys.facts),
        cluster: null,
        own: host.facts,
        seenAt: 0,
        external: {},
      },
    },
    facts: {},
  }) as unknown as View

/** Keeps the host's own Node in step with its k3s. An adopted Node starts without labels from Drover. */
const updateOwnNode = (host: ScriptedHost, order: Order, nodes: ScriptedNodes): void => {
  if (host.facts.k3s?.state !== 'active') return void Reflect.deleteProperty(nodes, host.name)
  nodes[host.name] = {
    ...nodes[host.name],
    ...(order.kind === 'k3s.adopt' ? { given: [] } : {}),
    ready: true,
    cordoned: false,
    version: host.facts.binary?.version ?? '',
    ip: host.ip,
  }
}

/**
 * Applies a step's predicted effect to the fake host and to the cluster's Nodes. These Nodes are never
 * cordoned.
 */
const applyOrder = (host: ScriptedHost, order: Order, nodes: ScriptedNodes): void => {
  const action = { kind: order.kind, host: host.id, params: order.params } as Action
  const joins = startsJoiningServer(action) && host.facts.etcd === 'none'
  const { hosts } = predictedEffectOf(viewOf(host), action)
  host.facts = { ...host.facts, ...hosts?.[host.id], ...(joins ? { etcd: 'learner' } : {}) }
  updateTargetNode(action, nodeNameOf(order), nodes)
  updateOwnNode(host, order, nodes)
}

const updateTargetNode = (action: Action, name: string, nodes: ScriptedNodes): void => {
  const target = nodes[name]
  if (target === undefined) return
  const { etcd, node, given } = effectOnTargetHost(action)
  if (etcd === 'voter') target.votes = true
  if (given !== undefined) target.given = [...given]
  if (node === 'absent') Reflect.deleteProperty(nodes, name)
}

const resultOf = ({ kind, params }: Order): Json => {
  if (kind === 'backup.drill') return { objects: STEPS[kind].params.parse(params).snapshot.objects }
  if (kind === 'kubeconfig.issue') return { certificate: SIM_CERTIFICATE, ca: SIM_CERTIFICATE }
  return kind === 'kubeconfig.read' ? { sealed: 'c2VhbGVk' } : {}
}

/**
 * Executes a step, or fails it if the host's `script` says so, and queues the result in the outbox. An
 * etcd.promote step doesn't start until its learner has joined.
 */
export const executeScriptedOrder = (host: ScriptedHost, order: Order, nodes: ScriptedNodes): void => {
  if (order.kind === 'etcd.promote' && nodes[nodeNameOf(order)] === undefined) return
  host.ledger.push(order)
  const failure = host.script(order)
  if (failure !== null) {
    host.outbox.set(order.id, {
      order: order.id,
      attempt: order.attempt,
      state: 'failed',
      code: 'step.failed',
      message: 'it did not work',
      evidence: '',
      undone: 'undone',
      elapsedMs: 5,
      ...failure,
    } as OrderReport)
    return
  }
  if (!isStepKind(order.kind)) throw new Error(`no step ${order.kind}`)
  applyOrder(host, order, nodes)
  host.outbox.set(order.id, {
    order: order.id,
    attempt: order.attempt,
    state: 'done',
    result: host.result?.(order) ?? resultOf(order),
    recovered: false,
    elapsedMs: 5,
  })
}
