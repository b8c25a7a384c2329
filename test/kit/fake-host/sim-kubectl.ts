import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import type { LoopbackResponse, RunResult } from '@drover/agent'
import { DRAINED_LABEL, K3S_LAYOUT } from '@drover/protocol'
import { mergePatch } from '../k3s-double/src/api/kube-object.ts'
import { updateHostState, readHostState, type FakeHostState } from './host-state.ts'

const result = (code: number, stdout: string, stderr = ''): RunResult => ({
  code,
  stdout,
  stderr,
  timedOut: false,
})

const setCordon = (state: FakeHostState, node: string, on: boolean): void => {
  if (state.nodes[node] !== on) state.ledger.push(`${on ? 'cordon' : 'uncordon'} ${node}`)
  state.nodes[node] = on
}

/** A forced drain ignores everything that could block an eviction. */
const drain = (state: FakeHostState, node: string, isForced: boolean): RunResult => {
  setCordon(state, node, true)
  if (isForced) state.drainWords = []
  const words = state.drainWords.shift()
  return words === undefined ? result(0, `node/${node} drained\n`) : result(1, '', words)
}

const erase = (state: FakeHostState, type: string, name: string): RunResult => {
  if (type !== 'node' || !(name in state.nodes)) return result(0, '')
  delete state.nodes[name]
  state.ledger.push(`delete node ${name}`)
  return result(0, `node "${name}" deleted\n`)
}

/** k3s unpacks itself the first time any of its programs runs. */
const unpack = (root: string): void => {
  const data = `${root}${K3S_LAYOUT.data}/data`
  mkdirSync(`${data}/0a1b2c/bin`, { recursive: true })
  if (!existsSync(`${data}/current`)) symlinkSync('0a1b2c', `${data}/current`)
}

/** Adds or removes Drover's drained label on a Node. */
const label = (state: FakeHostState, node: string, change: string): RunResult => {
  state.marked = [...state.marked.filter((one) => one !== node), ...(change.endsWith('-') ? [] : [node])]
  state.ledger.push(`label ${node} ${change}`)
  return result(0, `node/${node} labeled\n`)
}

const patch = (state: FakeHostState, node: string, change: string): RunResult => {
  state.patched[node] = mergePatch(state.patched[node], JSON.parse(change.slice('--patch='.length)))
  state.ledger.push(`patch ${node}`)
  return result(0, `node/${node} patched\n`)
}

/**
 * Simulates kubectl on a fake host. It supports version, drain, uncordon, label, patch and delete for Nodes,
 * and lists pods and PodDisruptionBudgets.
 */
export const runSimKubectl = (root: string, args: readonly string[]): RunResult => {
  unpack(root)
  return args[0] === 'version' ? result(0, 'Client Version: v1.36.2+k3s1\n') : runVerb(root, args)
}

/** One pod, one exhausted budget and one budget with room, in the columns that the drain step requests. */
const LISTS: Readonly<Record<string, string>> = {
  pods: 'default/web-1\tRunning\tReplicaSet\tcache\t\t{"app":"web"}\n',
  poddisruptionbudgets:
    'default/web\t0\t2026-12-20T14:03:00Z\t{"matchLabels":{"app":"web"}}\ndefault/roomy\t1\t\t{"matchLabels":{"app":"web"}}\n',
}

const runVerb = (root: string, args: readonly string[]): RunResult =>
  updateHostState(root, (state) => {
    if (state.units['k3s']?.active !== 'active')
      return result(1, '', 'The connection to the server 127.0.0.1:6443 was refused\n')
    const [verb, first = '', second = ''] = args
    if (verb === 'get') return result(0, LISTS[first] ?? '')
    return verb === 'delete' ? erase(state, first, second) : changeNode(state, args)
  })

const changeNode = (state: FakeHostState, [verb, ...words]: readonly string[]): RunResult => {
  const [node = '', change = '', more = ''] = verb === 'label' || verb === 'patch' ? words.slice(1) : words
  if (!(node in state.nodes))
    return result(1, '', `Error from server (NotFound): nodes "${node}" not found\n`)
  if (verb === 'drain') return drain(state, node, words.includes('--disable-eviction'))
  if (verb === 'label') return label(state, node, change)
  if (verb === 'patch') return patch(state, node, more)
  setCordon(state, node, verb === 'cordon')
  return result(0, `node/${node} ${String(verb)}ed\n`)
}

/** Handles an admin request to a fake host's Kubernetes API. */
export const handleSimApiRequest = (root: string, url: string): LoopbackResponse => {
  if (url.includes('/apis/longhorn.io/')) return { status: 404, body: '404 page not found\n' }
  const [, node] = /\/api\/v1\/nodes\/([^/]+)$/.exec(url) ?? []
  if (node === undefined) return { status: 200, body: 'ok' }
  const { nodes, marked, patched } = readHostState(root)
  if (!(node in nodes)) return { status: 404, body: '{}' }
  const bare = {
    kind: 'Node',
    metadata: { name: node, labels: marked.includes(node) ? { [DRAINED_LABEL]: 'upgrade' } : {} },
    spec: nodes[node] === true ? { unschedulable: true } : {},
  }
  return { status: 200, body: JSON.stringify(mergePatch(bare, patched[node] ?? {})) }
}
