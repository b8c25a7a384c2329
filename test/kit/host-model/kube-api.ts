import type { LoopbackResponse, RunResult } from '@drover/agent'
import { DRAINED_LABEL } from '@drover/protocol'
import { mergePatch } from '../k3s-double/src/api/kube-object.ts'
import { toRunResult } from './k3s.ts'

/** `marked` is true if the Node has Drover's drained label. `patch` is merged into the Node object. */
export type ModelNode = { readonly cordoned: boolean; readonly marked: boolean; readonly patch?: unknown }

/** Answers an admin's GET request to an API server that is ready and has no Longhorn and no Leases. */
export const handleApiRead = (
  path: string,
  findNode: (name: string) => ModelNode | undefined,
): LoopbackResponse => {
  if (path.includes('/kube-node-lease/')) return { status: 404, body: '{}' }
  if (path.includes('/apis/longhorn.io/')) return { status: 404, body: '404 page not found\n' }
  if (path.includes('limit=')) return { status: 200, body: '{"items":[]}' }
  const [, name] = /\/api\/v1\/nodes\/([^/]+)$/.exec(path) ?? []
  if (name === undefined) return { status: 200, body: 'ok' }
  const node = findNode(name)
  if (node === undefined) return { status: 404, body: '{}' }
  const object = {
    kind: 'Node',
    metadata: { name, labels: node.marked ? { [DRAINED_LABEL]: 'upgrade' } : {} },
    spec: node.cordoned ? { unschedulable: true } : {},
  }
  return { status: 200, body: JSON.stringify(mergePatch(object, node.patch ?? {})) }
}

/** What kubectl prints while the API server is down. */
export const CONNECTION_REFUSED: RunResult = toRunResult(
  1,
  '',
  'The connection to the server 127.0.0.1:6443 was refused - did you specify the right host or port?\n',
)

/** The changes that kubectl can make to one Node. `change` is `KEY=VALUE`, or `KEY-` to remove the label. */
export type NodeEditor = {
  readonly setCordoned: (isCordoned: boolean) => void
  readonly label: (change: string) => void
  readonly patch?: (patch: unknown) => void
  readonly remove: () => void
}

type NodeVerb = { readonly done: string; readonly run: (node: NodeEditor, args: readonly string[]) => void }

const NODE_VERBS: Readonly<Record<string, NodeVerb>> = {
  cordon: { done: 'cordoned', run: (node) => node.setCordoned(true) },
  drain: { done: 'drained', run: (node) => node.setCordoned(true) },
  uncordon: { done: 'uncordoned', run: (node) => node.setCordoned(false) },
  label: { done: 'labeled', run: (node, [change = '']) => node.label(change) },
  patch: {
    done: 'patched',
    run: (node, args) => node.patch?.(JSON.parse(args.at(-1)?.slice('--patch='.length) ?? '')),
  },
}

/** Models `kubectl delete --ignore-not-found`. */
const deleteNode = (name: string, node: NodeEditor | undefined): RunResult => {
  node?.remove()
  return toRunResult(0, node === undefined ? '' : `node "${name}" deleted\n`)
}

/** Models the kubectl commands that change a Node. Any other command succeeds without output. */
export const runNodeCommand = (
  [verb = '', ...words]: readonly string[],
  findNode: (name: string) => NodeEditor | undefined,
): RunResult => {
  const hasType = words[0] === 'node' && ['delete', 'label', 'patch'].includes(verb)
  const [name = '', ...args] = hasType ? words.slice(1) : words
  const node = findNode(name)
  if (verb === 'delete' && hasType) return deleteNode(name, node)
  const command = NODE_VERBS[verb]
  if (command === undefined) return toRunResult(0, '')
  if (node === undefined)
    return toRunResult(1, '', `Error from server (NotFound): nodes "${name}" not found\n`)
  command.run(node, args)
  return toRunResult(0, `node/${name} ${command.done}\n`)
}
