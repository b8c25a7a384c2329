import type { ObjectStore } from '../api/objects.ts'
import { RESOURCES, type ApiTarget } from '../api/resources.ts'
import type { K3sOptions } from '../config/options.ts'
import type { Datastore } from '../datastore/datastore.ts'
import type { EtcdServer } from '../etcd/server.ts'
import type { ClusterPki } from '../pki/cluster-pki.ts'
import type { FakeK3sContext } from '../context.ts'

/** The state of a running server, as route handlers use it. */
export type ServerState = {
  readonly context: FakeK3sContext
  readonly options: K3sOptions
  readonly store: Datastore
  readonly objects: ObjectStore
  readonly pki: ClusterPki
  readonly nodeIp: string
  /** The secrets of the basic auth users `server` and `node`. */
  readonly secrets: { readonly server: string; readonly agent: string }
  /** The local etcd member, or undefined on SQLite. */
  readonly etcd: EtcdServer | undefined
  /** Whether this server runs the Node controller: always on SQLite, and only as the leader on etcd. */
  readonly leads: () => Promise<boolean>
  /**
   * Startup progress. The supervisor routes respond immediately. `core` (k3s's runtime core) and `api` (the
   * Kubernetes API) become true later.
   */
  readonly phase: { api: boolean; core: boolean }
}

/** Builds the API target of a cluster-scoped or namespaced object. */
export function apiTarget(resourceName: string, name: string, namespace?: string): ApiTarget {
  const resource = RESOURCES.find((known) => known.name === resourceName)
  if (resource === undefined) throw new Error(`no such resource: ${resourceName}`)
  return namespace === undefined ? { resource, name } : { resource, name, namespace }
}
