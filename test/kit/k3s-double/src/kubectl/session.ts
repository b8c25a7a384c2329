import type { ServerAccess } from '../agent/client.ts'
import { RESOURCES, type Resource } from '../api/resources.ts'
import { KubectlError } from './connect.ts'

/** The connection and output that every kubectl verb receives. */
export type KubectlSession = {
  readonly access: ServerAccess
  readonly version: string
  readonly out: (text: string) => void
}

const SHORT: Readonly<Record<string, string>> = {
  no: 'nodes',
  ns: 'namespaces',
  cm: 'configmaps',
  po: 'pods',
  svc: 'services',
  ep: 'endpoints',
  ev: 'events',
  sa: 'serviceaccounts',
  deploy: 'deployments',
  ds: 'daemonsets',
  rs: 'replicasets',
  pdb: 'poddisruptionbudgets',
  pv: 'persistentvolumes',
  pvc: 'persistentvolumeclaims',
}

/**
 * Finds a resource by its plural, singular, short name or kind.
 *
 * @throws KubectlError if the name is unknown
 */
export function findResource(word: string): Resource {
  const wanted = SHORT[word] ?? word.toLowerCase()
  const found = RESOURCES.find(
    (known) =>
      known.name === wanted ||
      known.kind.toLowerCase() === wanted ||
      `${known.name}.${known.apiVersion.split('/')[0]}` === wanted,
  )
  if (found === undefined) throw new KubectlError(`error: the server doesn't have a resource type "${word}"`)
  return found
}

/** The API path of a resource's list, or of one object. */
export function resourcePath(resource: Resource, namespace: string | undefined, name = ''): string {
  const group = resource.apiVersion === 'v1' ? '/api/v1' : `/apis/${resource.apiVersion}`
  const namespacePath = resource.namespaced && namespace !== undefined ? `/namespaces/${namespace}` : ''
  return `${group}${namespacePath}/${resource.name}${name === '' ? '' : `/${name}`}`
}
