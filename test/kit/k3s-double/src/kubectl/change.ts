import { parseKubeObject, objectAt } from '../api/kube-object.ts'
import type { KubectlArgs } from './arguments.ts'
import { kubectlRequest, KubectlError } from './connect.ts'
import { findResource, resourcePath, type KubectlSession } from './session.ts'

const patchNode = (session: KubectlSession, name: string, value: unknown): Promise<unknown> =>
  kubectlRequest(
    session.access,
    { method: 'PATCH', path: `/api/v1/nodes/${name}`, body: JSON.stringify(value) },
    'patch nodes',
  )

/** Cordons or uncordons a Node, and returns kubectl's output line. */
export async function setCordon(session: KubectlSession, name: string, on: boolean): Promise<string> {
  const answer = await kubectlRequest(session.access, { path: `/api/v1/nodes/${name}` }, 'get nodes')
  const already = (objectAt(JSON.parse(answer.body), 'spec')['unschedulable'] === true) === on
  if (!already) await patchNode(session, name, { spec: { unschedulable: on ? true : null } })
  return `node/${name} ${already ? 'already ' : ''}${on ? 'cordoned' : 'uncordoned'}\n`
}

/** `kubectl cordon|uncordon NODE…`. */
export async function cordonNodes(session: KubectlSession, args: KubectlArgs, on: boolean): Promise<void> {
  for (const name of args.words) session.out(await setCordon(session, name, on))
}

/** `kubectl label node NODE key=value key-`. */
export async function labelNode(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const [type = '', name = '', ...changes] = args.words
  if (findResource(type).name !== 'nodes') throw new KubectlError('error: this stand-in labels nodes only')
  const labels = new Map(
    changes.map((text) =>
      text.endsWith('-') ? [text.slice(0, -1), null] : [text.split('=')[0] ?? '', text.split('=')[1] ?? ''],
    ),
  )
  await patchNode(session, name, { metadata: { labels: Object.fromEntries(labels) } })
  session.out(`node/${name} labeled\n`)
}

/** `kubectl patch node NODE --type=merge --patch=JSON`. */
export async function patchObject(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const [type = '', name = ''] = args.words
  if (findResource(type).name !== 'nodes' || args.flags.get('type') !== 'merge')
    throw new KubectlError('error: this stand-in makes merge patches of nodes only')
  await patchNode(session, name, JSON.parse(args.flags.get('patch') ?? '{}'))
  session.out(`node/${name} patched\n`)
}

/** Deletes one object. Returns false if it doesn't exist and `mayBeAbsent` is set. */
async function erase(
  session: KubectlSession,
  { path, about: operation }: { readonly path: string; readonly about: string },
  mayBeAbsent: boolean,
): Promise<boolean> {
  try {
    await kubectlRequest(session.access, { method: 'DELETE', path }, operation)
    return true
  } catch (error) {
    if (mayBeAbsent && error instanceof KubectlError && error.message.includes('NotFound')) return false
    throw error
  }
}

/** `kubectl delete TYPE NAME… [--ignore-not-found]`. */
export async function deleteObjects(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const [type = '', ...names] = args.words
  const resource = findResource(type)
  for (const name of names) {
    const path = resourcePath(resource, args.flags.get('namespace') ?? 'default', name)
    if (
      !(await erase(session, { path, about: `delete ${resource.name}` }, args.flags.has('ignore-not-found')))
    )
      continue
    session.out(`${resource.kind.toLowerCase()} "${name}" deleted\n`)
  }
}

/** `kubectl create configmap NAME [--from-literal k=v]` and `kubectl create namespace NAME`. */
export async function createObject(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const [type = '', name = ''] = args.words
  const resource = findResource(type)
  if (resource.name !== 'configmaps' && resource.name !== 'namespaces')
    throw new KubectlError(`error: this stand-in cannot create ${type}`)
  const [key = '', ...value] = (args.flags.get('from-literal') ?? '').split('=')
  const body = parseKubeObject(
    JSON.stringify({ metadata: { name }, ...(key === '' ? {} : { data: { [key]: value.join('=') } }) }),
  )
  await kubectlRequest(
    session.access,
    {
      method: 'POST',
      path: resourcePath(resource, args.flags.get('namespace') ?? 'default'),
      body: JSON.stringify(body),
    },
    `create ${resource.name}`,
  )
  session.out(`${resource.kind.toLowerCase()}/${name} created\n`)
}
