import { randomUUID } from 'node:crypto'
import type { Datastore } from '../datastore/datastore.ts'
import { type KubeObject, mergePatch, parseKubeObject, objectAt } from './kube-object.ts'
import { type RouteRequest, statusFailure, jsonReply, type RouteResponse } from './reply.ts'
import { datastoreKeyOf, type ApiTarget } from './resources.ts'
import { tableOf } from './tables.ts'

/** Computes the new version of an object. Returning undefined leaves it unchanged. */
export type ObjectUpdate = (old: KubeObject | undefined) => KubeObject | undefined

/** Reads and writes Kubernetes objects in a datastore. */
export type ObjectStore = {
  readonly read: (target: ApiTarget) => Promise<KubeObject | undefined>
  readonly list: (target: ApiTarget) => Promise<KubeObject[]>
  /**
   * Updates an object with `next`, retrying on concurrent writes. Preserves the UID and creation time, or
   * sets them on a new object.
   */
  readonly change: (target: ApiTarget, next: ObjectUpdate) => Promise<KubeObject | undefined>
  readonly remove: (target: ApiTarget) => Promise<boolean>
}

const now = (): string => `${new Date().toISOString().slice(0, 19)}Z`

function completed(target: ApiTarget, object: KubeObject, old: KubeObject | undefined): KubeObject {
  const kept =
    old === undefined
      ? {}
      : { uid: old.metadata['uid'], creationTimestamp: old.metadata['creationTimestamp'] }
  const metadata = { creationTimestamp: now(), uid: randomUUID(), ...object.metadata, ...kept }
  return { apiVersion: target.resource.apiVersion, kind: target.resource.kind, ...object, metadata }
}

/** Creates an object store on a datastore, using its revisions as `resourceVersion`. */
export function createObjectStore(store: Datastore): ObjectStore {
  const change: ObjectStore['change'] = async (target, next) => {
    for (;;) {
      const entry = await store.get(datastoreKeyOf(target))
      const old = entry === undefined ? undefined : withVersion(entry)
      const object = next(old)
      if (object === undefined) return undefined
      const full = completed(target, object, old)
      const revision = await store.put(datastoreKeyOf(target), JSON.stringify(full), entry?.revision ?? 0)
      if (revision !== undefined)
        return { ...full, metadata: { ...full.metadata, resourceVersion: String(revision) } }
    }
  }
  return {
    read: async (target) => {
      const entry = await store.get(datastoreKeyOf(target))
      return entry === undefined ? undefined : withVersion(entry)
    },
    list: async (target) =>
      (await store.list(datastoreKeyOf({ ...target, name: '' }))).flatMap(
        (entry) => withVersion(entry) ?? [],
      ),
    change,
    remove: (target) => store.remove(datastoreKeyOf(target)),
  }
}

function withVersion(entry: { readonly value: string; readonly revision: number }): KubeObject | undefined {
  const object = parseKubeObject(entry.value)
  return object === undefined
    ? undefined
    : { ...object, metadata: { ...object.metadata, resourceVersion: String(entry.revision) } }
}

const notFound = (target: ApiTarget): RouteResponse =>
  statusFailure(404, `${target.resource.name} "${target.name}" not found`, {
    name: target.name ?? '',
    kind: target.resource.name,
  })

async function create(objects: ObjectStore, target: ApiTarget, call: RouteRequest): Promise<RouteResponse> {
  const object = parseKubeObject(call.body)
  if (object === undefined)
    return statusFailure(400, 'the object provided is unrecognized (must be of type Object with a name)')
  const place = { ...target, name: object.metadata.name }
  const namespace = target.namespace === undefined ? {} : { namespace: target.namespace }
  const made = { ...object, metadata: { ...object.metadata, ...namespace } }
  if (call.query.has('dryRun')) return jsonReply(201, made)
  const written = await objects.change(place, (old) => (old === undefined ? made : undefined))
  if (written !== undefined) return jsonReply(201, written)
  return statusFailure(409, `${target.resource.name} "${place.name}" already exists`, {
    name: place.name,
    kind: target.resource.name,
  })
}

async function change(objects: ObjectStore, target: ApiTarget, call: RouteRequest): Promise<RouteResponse> {
  const body: unknown = JSON.parse(call.body)
  const expectedVersion = objectAt(body, 'metadata')['resourceVersion']
  const conflicts = new Set<string>()
  const written = await objects.change(target, (old) => {
    if (old === undefined) return undefined
    if (
      call.method === 'PATCH' &&
      expectedVersion !== undefined &&
      old.metadata['resourceVersion'] !== expectedVersion
    ) {
      conflicts.add(old.metadata.name)
      return undefined
    }
    const merged = call.method === 'PUT' ? body : mergePatch(old, body)
    return parseKubeObject(
      JSON.stringify({
        ...objectAt(merged),
        metadata: { ...objectAt(merged, 'metadata'), name: target.name },
      }),
    )
  })
  if (conflicts.size > 0)
    return statusFailure(
      409,
      `Operation cannot be fulfilled on ${target.resource.name} "${target.name}": the object has been modified; please apply your changes to the latest version and try again`,
    )
  return written === undefined ? notFound(target) : jsonReply(200, written)
}

async function remove(objects: ObjectStore, target: ApiTarget): Promise<RouteResponse> {
  const old = await objects.read(target)
  if (old === undefined) return notFound(target)
  await objects.remove(target)
  return jsonReply(200, {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: { name: target.name, kind: target.resource.name, uid: old.metadata['uid'] },
  })
}

/** Reads a field by a dotted path, such as `spec.nodeName`. */
const fieldOf = (item: KubeObject, path: string): unknown => {
  const keys = path.split('.')
  return objectAt(item, ...keys.slice(0, -1))[keys.at(-1) ?? '']
}

async function list(objects: ObjectStore, target: ApiTarget, call: RouteRequest): Promise<RouteResponse> {
  const wanted = (call.query.get('labelSelector') ?? '').split(',').filter((rule) => rule !== '')
  const fields = [...(call.query.get('fieldSelector') ?? '').matchAll(/([^,!=]+)(!?)==?([^,]*)/g)]
  const items = (await objects.list(target)).filter((item) => {
    const labels = objectAt(item, 'metadata', 'labels')
    const matchesLabels = wanted.every((rule) =>
      rule.includes('=') ? labels[rule.split(/==?/)[0] ?? ''] === rule.split(/==?/)[1] : rule in labels,
    )
    return (
      matchesLabels &&
      fields.every(([, field = '', not, value]) => (fieldOf(item, field) === value) === (not === ''))
    )
  })
  const asTable = String(call.headers['accept'] ?? '').includes('as=Table')
  const table = asTable ? tableOf(target.resource.name, items) : null
  if (table !== null) return jsonReply(200, table)
  return jsonReply(200, {
    kind: `${target.resource.kind}List`,
    apiVersion: target.resource.apiVersion,
    metadata: { resourceVersion: '' },
    items,
  })
}

async function read(objects: ObjectStore, target: ApiTarget): Promise<RouteResponse> {
  const found = await objects.read(target)
  return found === undefined ? notFound(target) : jsonReply(200, found)
}

/**
 * Answers one request for a stored resource, as the API server would (no watches, no admission, no
 * defaulting).
 */
export async function handleObjectRequest(
  objects: ObjectStore,
  target: ApiTarget,
  call: RouteRequest,
): Promise<RouteResponse> {
  if (target.name === undefined)
    return call.method === 'POST' ? create(objects, target, call) : list(objects, target, call)
  switch (call.method) {
    case 'GET':
      return read(objects, target)
    case 'PUT':
    case 'PATCH':
      return change(objects, target, call)
    case 'DELETE':
      return remove(objects, target)
    default:
      return statusFailure(405, 'the server does not allow this method on the requested resource')
  }
}
