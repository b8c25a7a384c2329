import type { Datastore } from '@drover/protocol'
import { findEtcdObjects } from '../../core/snapshots/etcd-objects.ts'
import type { StoredObject } from '../../core/snapshots/stored-objects.ts'
import type { HostReader } from '../host.ts'
import type { AbsolutePath } from '../path.ts'

const MAX_ETCD_BYTES = 2 ** 30

/** Reads the objects with these key prefixes from a snapshot's file. */
export const readStoredObjects = async (
  host: HostReader,
  { datastore, path }: { readonly datastore: Datastore; readonly path: AbsolutePath },
  prefixes: readonly string[],
): Promise<readonly StoredObject[]> => {
  if (datastore === 'sqlite') return host.sqlite.objects(path, prefixes)
  return findEtcdObjects((await host.files.read(path, MAX_ETCD_BYTES)) ?? new Uint8Array(), prefixes)
}
