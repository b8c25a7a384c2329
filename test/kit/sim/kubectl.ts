import type { LoopbackResponse, RunResult } from '@drover/agent'
import { DRAINED_LABEL } from '@drover/protocol'
import { removeMember } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import type { SimMachine, SimNode, SimStore, Simulation } from './simulation.ts'

type Answer = LoopbackResponse | null

/** The machine that runs kubectl, and the ID of the order that calls it. */
export type KubectlCaller = { readonly machine: SimMachine; readonly by: string | null }

const ran = (code: number, stdout: string, stderr = ''): RunResult => ({
  code,
  stdout,
  stderr,
  timedOut: false,
})

/** Deletes a Node. k3s removes its etcd member a second later. */
const deleteNode = (
  sim: Simulation,
  store: SimStore,
  { name, by }: { readonly name: string; readonly by: string | null },
): RunResult => {
  if (!store.nodes.delete(name)) return ran(0, '')
  sim.note(`Node ${name} is deleted`)
  sim.timeline.after(1_000, () => {
    for (const { id } of store.members.filter(({ machine }) => machine === name))
      removeMember(sim, store, { id, by })
  })
  return ran(0, `node "${name}" deleted\n`)
}

const cordon = (sim: Simulation, node: SimNode, isCordoned: boolean): RunResult => {
  if (node.cordoned !== isCordoned) sim.note(`Node ${node.name} is ${isCordoned ? 'cordoned' : 'open'}`)
  node.cordoned = isCordoned
  return ran(0, `node/${node.name}\n`)
}

type VerbCall = { readonly store: SimStore; readonly by: string | null; readonly args: readonly string[] }

const setCordon = (sim: Simulation, { store, args: [verb, name = ''] }: VerbCall): RunResult => {
  const node = store.nodes.get(name)
  return node === undefined
    ? ran(1, '', `Error from server (NotFound): nodes "${name}" not found\n`)
    : cordon(sim, node, verb === 'drain')
}

const label = (sim: Simulation, { store, args: [, , name = '', change = ''] }: VerbCall): RunResult => {
  const node = store.nodes.get(name)
  if (node === undefined) return ran(1, '', `Error from server (NotFound): nodes "${name}" not found\n`)
  node.marked = !change.endsWith('-')
  sim.note(`Node ${name} is labelled ${change}`)
  return ran(0, `node/${name} labeled\n`)
}

const VERBS: Readonly<Record<string, (sim: Simulation, call: VerbCall) => RunResult>> = {
  drain: setCordon,
  uncordon: setCordon,
  label,
  delete: (sim, { store, by, args: [, type, name = ''] }) =>
    type === 'node' ? deleteNode(sim, store, { name, by }) : ran(0, ''),
}

/** Simulates kubectl's drain, uncordon, label and delete for Nodes. */
export const runSimulatedKubectl = (
  sim: Simulation,
  { machine, by }: KubectlCaller,
  args: readonly string[],
): RunResult => {
  const store = machine.k3s?.store ?? null
  if (store === null || !isApiReady(sim, machine))
    return ran(
      1,
      '',
      'The connection to the server 127.0.0.1:6443 was refused - did you specify the right host or port?\n',
    )
  return VERBS[args[0] ?? '']?.(sim, { store, by, args }) ?? ran(0, '')
}

/** Handles an admin request to a host's API server. Returns null if its port is closed. */
export const handleSimulatedApi = (sim: Simulation, machine: SimMachine, path: string): Answer => {
  const { k3s } = machine
  if (k3s?.api !== true) return null
  return isApiReady(sim, machine) && k3s.store !== null
    ? readPath(k3s.store, path)
    : { status: 500, body: 'etcd failed' }
}

const readPath = (store: SimStore, path: string): Answer => {
  if (path.startsWith('/apis/longhorn.io/')) return { status: 404, body: '404 page not found\n' }
  const [, name] = /^\/api\/v1\/nodes\/([^/]+)$/.exec(path) ?? []
  if (name === undefined) return { status: 200, body: 'ok' }
  const node = store.nodes.get(name)
  return node === undefined
    ? { status: 404, body: '{}' }
    : {
        status: 200,
        body: JSON.stringify({
          kind: 'Node',
          metadata: { labels: node.marked ? { [DRAINED_LABEL]: 'upgrade' } : {} },
          spec: node.cordoned ? { unschedulable: true } : {},
        }),
      }
}
