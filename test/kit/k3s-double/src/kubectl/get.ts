import { type KubeObject, parseKubeObject, objectListAt } from '../api/kube-object.ts'
import type { Resource } from '../api/resources.ts'
import type { KubectlArgs } from './arguments.ts'
import { kubectlRequest, KubectlError } from './connect.ts'
import { asList, nodeTable, nameAndAgeTable, formatOutputAs, formatTable } from './print.ts'
import { findResource, resourcePath, type KubectlSession } from './session.ts'

type Item = { readonly kind: string; readonly resource: Resource; readonly object: KubeObject }

const ALL = ['pods', 'services', 'daemonsets', 'deployments', 'replicasets', 'jobs']

const namespaceOf = (args: KubectlArgs): string | undefined =>
  args.flags.has('all-namespaces') ? undefined : (args.flags.get('namespace') ?? 'default')

async function readList(session: KubectlSession, args: KubectlArgs, resource: Resource): Promise<Item[]> {
  const query = new URLSearchParams()
  const labels = args.flags.get('selector')
  const fields = args.flags.get('field-selector')
  if (labels !== undefined) query.set('labelSelector', labels)
  if (fields !== undefined) query.set('fieldSelector', fields)
  const answer = await kubectlRequest(
    session.access,
    { path: `${resourcePath(resource, namespaceOf(args))}${query.size === 0 ? '' : `?${String(query)}`}` },
    `get ${resource.name}`,
  )
  const items = objectListAt(JSON.parse(answer.body), 'items')
  return items.flatMap((item) => {
    const object = parseKubeObject(
      JSON.stringify({ apiVersion: resource.apiVersion, kind: resource.kind, ...item }),
    )
    return object === undefined ? [] : [{ kind: resource.kind.toLowerCase(), resource, object }]
  })
}

async function readOne(
  session: KubectlSession,
  args: KubectlArgs,
  what: { resource: Resource; name: string },
): Promise<Item[]> {
  const path = resourcePath(what.resource, namespaceOf(args), what.name)
  const answer = await kubectlRequest(session.access, { path }, `get ${what.resource.name}`).catch(
    (error: unknown) => {
      if (
        args.flags.has('ignore-not-found') &&
        error instanceof KubectlError &&
        error.message.includes('(NotFound)')
      )
        return undefined
      throw error
    },
  )
  const object = answer === undefined ? undefined : parseKubeObject(answer.body)
  return object === undefined
    ? []
    : [{ kind: what.resource.kind.toLowerCase(), resource: what.resource, object }]
}

async function readAll(
  session: KubectlSession,
  args: KubectlArgs,
): Promise<{ items: Item[]; single: boolean }> {
  const [what = '', ...names] = args.words
  const [type = '', slashed] = what.split('/')
  const wanted = slashed === undefined ? names : [slashed, ...names]
  if (type === '') throw new KubectlError('You must specify the type of resource to get.')
  if (type === 'all')
    return {
      items: (await Promise.all(ALL.map((name) => readList(session, args, findResource(name))))).flat(),
      single: false,
    }
  if (wanted.length > 0) {
    const resource = findResource(type)
    return {
      items: (await Promise.all(wanted.map((name) => readOne(session, args, { resource, name })))).flat(),
      single: wanted.length === 1,
    }
  }
  return {
    items: (
      await Promise.all(type.split(',').map((name) => readList(session, args, findResource(name))))
    ).flat(),
    single: false,
  }
}

function print(session: KubectlSession, args: KubectlArgs, items: readonly Item[]): void {
  const wide = args.flags.get('output') === 'wide'
  const objects = items.map((item) => item.object)
  const rows =
    items[0]?.resource.name === 'nodes'
      ? nodeTable(objects, wide)
      : nameAndAgeTable(objects, args.flags.has('all-namespaces'))
  session.out(formatTable(args.flags.has('no-headers') ? rows.slice(1) : rows))
}

/** Implements `kubectl get TYPE [NAME…] [-o json|yaml|name|wide|jsonpath=…] [-n NS|-A] [-l a=b]`. */
export async function getObjects(session: KubectlSession, args: KubectlArgs): Promise<void> {
  const { items, single } = await readAll(session, args)
  const [first] = items
  const value = single && first !== undefined ? first.object : asList(items.map((item) => item.object))
  const form = args.flags.get('output') ?? ''
  const printed = single && first === undefined ? '' : formatOutputAs(form, value, items)
  if (printed !== undefined) session.out(printed)
  else if (items.length === 0) throw new KubectlError('No resources found')
  else print(session, args, items)
}
