import type { HostWriter, LoopbackResponse } from '@drover/agent'
import { objectAt } from '../k3s-double/src/api/kube-object.ts'
import { readHostState, updateHostState } from './host-state.ts'

/** Stands for every certificate that a fake host's k3s has or signs. */
export const SIM_CERTIFICATE = '-----BEGIN CERTIFICATE-----\nY2VydA==\n-----END CERTIFICATE-----\n'

const respond = (status: number, body: object = {}): LoopbackResponse => ({
  status,
  body: JSON.stringify(body),
})

/** Reads RBAC objects, certificate signing requests and Helm's objects. Returns undefined for any other URL. */
export const readSimObject = (root: string, url: string): LoopbackResponse | undefined => {
  const { pathname, search } = new URL(url)
  if (!/^\/apis\/(?:rbac\.|certificates\.|helm\.|batch\/.*\/helm-)/.test(pathname)) return undefined
  const { objects } = readHostState(root)
  if (search === '') return respond(pathname in objects ? 200 : 404, objects[pathname])
  const items = Object.entries(objects).flatMap(([path, item]) => (path.startsWith(pathname) ? [item] : []))
  return respond(200, { metadata: {}, items })
}

/** Creates or deletes an object, or approves and signs a certificate signing request. */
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
    else objects[key] = method === 'PUT' ? { ...body, status } : body
    return respond(200)
  })
