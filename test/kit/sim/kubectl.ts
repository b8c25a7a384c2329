import type { LoopbackResponse, RunResult } from '@drover/agent'
import { CONNECTION_REFUSED, handleApiRead, type NodeEditor, runNodeCommand } from '../host-model/kube-api.ts'
import { removeMember } from './etcd.ts'
import { isApiReady } from './k3s.ts'
import type { SimMachine, SimDatastore, Simulation } from './simulation.ts'

/** The machine that runs kubectl, and the ID of the step order that calls it. */
export type KubectlCaller = { readonly machine: SimMachine; readonly by: string | null }

const editorOf = (
  sim: Simulation,
  store: SimDatastore,
  { name, by }: { readonly name: string; readonly by: string | null },
): NodeEditor | undefined => {
  const node = store.nodes.get(name)
  if (node === undefined) return undefined
  return {
    setCordoned: (isCordoned) => {
      if (node.cordoned !== isCordoned) sim.note(`Node ${name} is ${isCordoned ? 'cordoned' : 'open'}`)
      node.cordoned = isCordoned
    },
    label: (change) => {
      node.marked = !change.endsWith('-')
      sim.note(`Node ${name} is labelled ${change}`)
    },
    // k3s removes a deleted Node's etcd member a second later.
    remove: () => {
      store.nodes.delete(name)
      sim.note(`Node ${name} is deleted`)
      sim.timeline.after(1_000, () => {
        for (const { id } of store.members.filter(({ machine }) => machine === name))
          removeMember(sim, store, { id, by })
      })
    },
  }
}

const servedStoreOf = (sim: Simulation, machine: SimMachine): SimDatastore | null =>
  isApiReady(sim, machine) ? (machine.k3s?.store ?? null) : null

export const runSimulatedKubectl = (
  sim: Simulation,
  { machine, by }: KubectlCaller,
  args: readonly string[],
): RunResult => {
  const store = servedStoreOf(sim, machine)
  return store === null
    ? CONNECTION_REFUSED
    : runNodeCommand(args, (name) => editorOf(sim, store, { name, by }))
}

/** Handles an admin request to a host's API server. Returns null if its port is closed. */
export const handleSimulatedApi = (
  sim: Simulation,
  machine: SimMachine,
  path: string,
): LoopbackResponse | null => {
  if (machine.k3s?.api !== true) return null
  const store = servedStoreOf(sim, machine)
  return store === null
    ? { status: 500, body: 'etcd failed' }
    : handleApiRead(path, (name) => store.nodes.get(name))
}
