import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import type { LoopbackAnswer, RunResult } from '@drover/agent'
import { DRAINED_LABEL, K3S } from '@drover/protocol'
import { mergePatch } from '../k3s-double/src/api/kube-object.ts'
import { changeWorld, readWorld, type SimWorld } from './world.ts'

const ran = (code: number, stdout: string, stderr = ''): RunResult => ({
  code,
  stdout,
  stderr,
  timedOut: false,
})

const setCordon = (world: SimWorld, node: string, on: boolean): void => {
  if (world.nodes[node] !== on) world.ledger.push(`${on ? 'cordon' : 'uncordon'} ${node}`)
  world.nodes[node] = on
}

/** A forced drain ignores everything that could block an eviction. */
const drain = (world: SimWorld, node: string, isForced: boolean): RunResult => {
  setCordon(world, node, true)
  if (isForced) world.drainWords = []
  const words = world.drainWords.shift()
  return words === undefined ? ran(0, `node/${node} drained\n`) : ran(1, '', words)
}

const erase = (world: SimWorld, type: string, name: string): RunResult => {
  if (type !== 'node' || !(name in world.nodes)) return ran(0, '')
  delete world.nodes[name]
  world.ledger.push(`delete node ${name}`)
  return ran(0, `node "${name}" deleted\n`)
}

/** k3s unpacks itself the first time any of its programs runs. */
const unpack = (root: string): void => {
  const data = `${root}${K3S.data}/data`
  mkdirSync(`${data}/0a1b2c/bin`, { recursive: true })
  if (!existsSync(`${data}/current`)) symlinkSync('0a1b2c', `${data}/current`)
}

/** Adds or removes Drover's drained label on a Node. */
const label = (world: SimWorld, node: string, change: string): RunResult => {
  world.marked = [...world.marked.filter((one) => one !== node), ...(change.endsWith('-') ? [] : [node])]
  world.ledger.push(`label ${node} ${change}`)
  return ran(0, `node/${node} labeled\n`)
}

const patch = (world: SimWorld, node: string, change: string): RunResult => {
  world.patched[node] = mergePatch(world.patched[node], JSON.parse(change.slice('--patch='.length)))
  world.ledger.push(`patch ${node}`)
  return ran(0, `node/${node} patched\n`)
}

/**
 * Simulates kubectl on a fake host. It supports version, drain, uncordon, label, patch and delete for Nodes,
 * and lists pods and PodDisruptionBudgets.
 */
export const runKubectl = (root: string, args: readonly string[]): RunResult => {
  unpack(root)
  return args[0] === 'version' ? ran(0, 'Client Version: v1.36.2+k3s1\n') : answer(root, args)
}

/** One pod, one exhausted budget and one budget with room, in the columns that the drain step requests. */
const LISTS: Readonly<Record<string, string>> = {
  pods: 'default/web-1\tRunning\tReplicaSet\tcache\t\t{"app":"web"}\n',
  poddisruptionbudgets:
    'default/web\t0\t2026-12-20T14:03:00Z\t{"matchLabels":{"app":"web"}}\ndefault/roomy\t1\t\t{"matchLabels":{"app":"web"}}\n',
}

const answer = (root: string, args: readonly string[]): RunResult =>
  changeWorld(root, (world) => {
    if (world.units['k3s']?.active !== 'active')
      return ran(1, '', 'The connection to the server 127.0.0.1:6443 was refused\n')
    const [verb, first = '', second = ''] = args
    if (verb === 'get') return ran(0, LISTS[first] ?? '')
    return verb === 'delete' ? erase(world, first, second) : changeNode(world, args)
  })

const changeNode = (world: SimWorld, [verb, ...words]: readonly string[]): RunResult => {
  const [node = '', change = '', more = ''] = verb === 'label' || verb === 'patch' ? words.slice(1) : words
  if (!(node in world.nodes)) return ran(1, '', `Error from server (NotFound): nodes "${node}" not found\n`)
  if (verb === 'drain') return drain(world, node, words.includes('--disable-eviction'))
  if (verb === 'label') return label(world, node, change)
  if (verb === 'patch') return patch(world, node, more)
  setCordon(world, node, verb === 'cordon')
  return ran(0, `node/${node} ${String(verb)}ed\n`)
}

/** Handles an admin request to a fake host's Kubernetes API. */
export const askApi = (root: string, url: string): LoopbackAnswer => {
  if (url.includes('/apis/longhorn.io/')) return { status: 404, body: '404 page not found\n' }
  const [, node] = /\/api\/v1\/nodes\/([^/]+)$/.exec(url) ?? []
  if (node === undefined) return { status: 200, body: 'ok' }
  const { nodes, marked, patched } = readWorld(root)
  if (!(node in nodes)) return { status: 404, body: '{}' }
  const bare = {
    kind: 'Node',
    metadata: { name: node, labels: marked.includes(node) ? { [DRAINED_LABEL]: 'upgrade' } : {} },
    spec: nodes[node] === true ? { unschedulable: true } : {},
  }
  return { status: 200, body: JSON.stringify(mergePatch(bare, patched[node] ?? {})) }
}
