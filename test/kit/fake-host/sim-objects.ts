import type { HostWriter, LoopbackResponse } from '@drover/agent'
import { mergePatch, objectAt } from '../k3s-double/src/api/kube-object.ts'
import { readHostState, updateHostState } from './host-state.ts'

/** Stands for every certificate that a fake host's k3s has or signs. */
export const SIM_CERTIFICATE = '-----BEGIN CERTIFICATE-----\nY2VydA==\n-----END CERTIFICATE-----\n'

const respond = (status: number, body: object = {}): LoopbackResponse => ({
  status,
  body: JSON.stringify(body),
})

const STORED =
  /^\/apis\/(?:rbac\.|certificates\.|helm\.|batch\/.*\/helm-)|\/persistentvolumes|\/namespaces\/shop\//
const STOPPED = 'drover.io/stopped-replicas'

const isListed = ({ pathname, searchParams }: URL, [path, item]: [string, object]): boolean =>
  searchParams.get('labelSelector') === STOPPED
    ? path.replace('/namespaces/shop', '').startsWith(pathname) &&
      STOPPED in objectAt(item, 'metadata', 'labels')
    : path.startsWith(pathname)

const READY = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }

/**
 * Does the controllers' work: a claim is bound and a pod ready at once, and a workload without replicas has
 * no pods.
 */
const reconcile = (objects: Record<string, object>, key: string): void => {
  if (key.includes('/persistentvolumeclaims/') && key in objects)
    objects[key] = { ...objects[key], status: { phase: 'Bound' } }
  if (key.includes('/pods/') && key in objects) objects[key] = { status: READY, ...objects[key] }
  if (objectAt(objects[key], 'spec')['replicas'] === 0)
    for (const path of Object.keys(objects))
      if (path.includes('/pods/')) Reflect.deleteProperty(objects, path)
}

/**
 * Reads RBAC objects, certificate signing requests, Helm's objects, volumes and the namespace `shop`. Returns
 * undefined for any other URL.
 */
export const readSimObject = (root: string, url: string): LoopbackResponse | undefined => {
  const { pathname, search } = new URL(url)
  if (!STORED.test(pathname) && !search.includes(encodeURIComponent(STOPPED))) return undefined
  const { objects } = readHostState(root)
  if (search === '') return respond(pathname in objects ? 200 : 404, objects[pathname])
  const items = Object.entries(objects).flatMap((entry) => (isListed(new URL(url), entry) ? [entry[1]] : []))
  return respond(200, { metadata: {}, items })
}

const inNamespaceOf = (path: string, body: object): object => {
  const [, namespace] = /\/namespaces\/([^/]+)\//.exec(path) ?? []
  return namespace === undefined ? body : objectAt(mergePatch(body, { metadata: { namespace } }))
}

/** Creates, patches or deletes an object, or approves and signs a certificate signing request. */
export const changeSimObject = (
  root: string,
  { method, path, body = {} }: Parameters<HostWriter['kube']['change']>[0],
): LoopbackResponse =>
  updateHostState(root, ({ objects }) => {
    const created = `${path}/${String(objectAt(body, 'metadata')['name'])}`
    const key = method === 'POST' ? created : path.replace(/\/approval$|\?.*/, '')
    if (key in objects === (method === 'POST')) return respond(method === 'POST' ? 409 : 404)
    const status = { ...objectAt(body, 'status'), certificate: btoa(SIM_CERTIFICATE) }
    if (method === 'DELETE') Reflect.deleteProperty(objects, key)
    else if (method === 'PATCH') objects[key] = objectAt(mergePatch(objects[key], body))
    else objects[key] = method === 'PUT' ? { ...body, status } : inNamespaceOf(path, body)
    reconcile(objects, key)
    return respond(200)
  })
