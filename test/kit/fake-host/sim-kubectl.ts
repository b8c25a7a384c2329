import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import type { LoopbackResponse, RunResult } from '@drover/agent'
import { K3S_LAYOUT } from '@drover/protocol'
import { toRunResult } from '../host-model/k3s.ts'
import { CONNECTION_REFUSED, handleApiRead, type NodeEditor, runNodeCommand } from '../host-model/kube-api.ts'
import { mergePatch } from '../k3s-double/src/api/kube-object.ts'
import { updateHostState, readHostState, type FakeHostState } from './host-state.ts'

const editorOf = (state: FakeHostState, name: string): NodeEditor => ({
  setCordoned: (isCordoned) => {
    if (state.nodes[name] !== isCordoned) state.ledger.push(`${isCordoned ? 'cordon' : 'uncordon'} ${name}`)
    state.nodes[name] = isCordoned
  },
  label: (change) => {
    state.marked = [...state.marked.filter((one) => one !== name), ...(change.endsWith('-') ? [] : [name])]
    state.ledger.push(`label ${name} ${change}`)
  },
  patch: (patch) => {
    state.patched[name] = mergePatch(state.patched[name], patch)
    state.ledger.push(`patch ${name}`)
  },
  remove: () => {
    delete state.nodes[name]
    state.ledger.push(`delete node ${name}`)
  },
})

/** k3s unpacks itself the first time any of its programs runs. */
const unpack = (root: string): void => {
  const data = `${root}${K3S_LAYOUT.data}/data`
  mkdirSync(`${data}/0a1b2c/bin`, { recursive: true })
  if (!existsSync(`${data}/current`)) symlinkSync('0a1b2c', `${data}/current`)
}

/**
 * Simulates kubectl on a fake host. It supports version, drain, uncordon, label, patch and delete for Nodes,
 * and lists pods and PodDisruptionBudgets.
 */
export const runSimKubectl = (root: string, args: readonly string[]): RunResult => {
  unpack(root)
  return args[0] === 'version' ? toRunResult(0, 'Client Version: v1.36.2+k3s1\n') : runVerb(root, args)
}

/**
 * `kubectl get` output in the columns that the drain step requests: one pod, one PodDisruptionBudget that
 * allows no disruption, and one that allows one.
 */
const LISTS: Readonly<Record<string, string>> = {
  pods: 'default/web-1\tRunning\tReplicaSet\tcache\t\t{"app":"web"}\n',
  poddisruptionbudgets:
    'default/web\t0\t2026-12-20T14:03:00Z\t{"matchLabels":{"app":"web"}}\ndefault/roomy\t1\t\t{"matchLabels":{"app":"shop"}}\n',
}

/** Returns the next injected drain failure. A forced drain ignores everything that could block an eviction. */
const drainFailureOf = (state: FakeHostState, args: readonly string[]): RunResult | null => {
  if (args.includes('--disable-eviction')) state.drainWords = []
  const stderr = state.drainWords.shift()
  return stderr === undefined ? null : toRunResult(1, '', stderr)
}

const runVerb = (root: string, args: readonly string[]): RunResult =>
  updateHostState(root, (state) => {
    if (state.units['k3s']?.active !== 'active') return CONNECTION_REFUSED
    const [verb, type = ''] = args
    if (verb === 'get') return toRunResult(0, LISTS[type] ?? '')
    const result = runNodeCommand(args, (name) => (name in state.nodes ? editorOf(state, name) : undefined))
    return verb === 'drain' && result.code === 0 ? (drainFailureOf(state, args) ?? result) : result
  })

/** Handles an admin request to a fake host's Kubernetes API. */
export const handleSimApiRequest = (root: string, url: string): LoopbackResponse =>
  handleApiRead(url, (name) => {
    const { nodes, marked, patched } = readHostState(root)
    const cordoned = nodes[name]
    return cordoned === undefined
      ? undefined
      : { cordoned, marked: marked.includes(name), patch: patched[name] }
  })
