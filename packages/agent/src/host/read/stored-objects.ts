import type { Datastore } from '@drover/protocol'
import { findEtcdObjects, type StoredObject } from '../../core/snapshots/stored-objects.ts'
import type { HostReader } from '../host.ts'
import type { AbsolutePath } from '../path.ts'

const MAX_ETCD_BYTES = 2 ** 30

/** Reads the objects with these key prefixes from a snapshot's file. On etcd, some may be deleted ones. */
export const readStoredObjects = async (
  host: HostReader,
  { datastore, path }: { readonly datastore: Datastore; readonly path: AbsolutePath },
  prefixes: readonly string[],
): Promise<readonly StoredObject[]> => {
  if (datastore === 'sqlite') return host.sqlite.objects(path, prefixes)
  const bytes = (await host.files.read(path, MAX_ETCD_BYTES)) ?? new Uint8Array()
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  return prefixes.flatMap((prefix) => findEtcdObjects(file, (from) => file.indexOf(prefix, from)))
}
