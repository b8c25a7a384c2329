import { parseBackupHeader } from '@drover/protocol/node'
import type {
  BackupRef,
  BackupUploadStage,
  BackupStore,
} from '../../../packages/coordinator/src/backups/backup-store.ts'
import { backupKey } from '../../../packages/coordinator/src/store/backups.ts'

type StoredBackup = { readonly bytes: Uint8Array; readonly at: number; readonly uid?: string | undefined }

const WEEK_MS = 7 * 86_400_000

/** An in-memory `BackupStore`, so tests of code that uses a store need no directory. */
export const createMemoryBackupStore = (now: () => number = Date.now): BackupStore => {
  const stored: Readonly<Record<BackupUploadStage, Map<string, StoredBackup>>> = {
    begun: new Map(),
    whole: new Map(),
  }
  const keyOf = ({ cluster, uid = cluster, name, sha256 }: BackupRef, stage: BackupUploadStage): string =>
    stage === 'whole' ? backupKey(uid, name) : `${backupKey(uid, name)} ${sha256}`
  const found = (snapshot: BackupRef, stage: BackupUploadStage): StoredBackup => {
    const copy = stored[stage].get(keyOf(snapshot, stage))
    if (copy === undefined) throw new Error(`no copy of ${snapshot.name} is ${stage}`)
    return copy
  }
  const grow = (snapshot: BackupRef, from: number, chunk: Uint8Array): number => {
    const before = stored.begun.get(keyOf(snapshot, 'begun'))?.bytes ?? new Uint8Array()
    const bytes = new Uint8Array(Math.max(before.length, from + chunk.length))
    bytes.set(before)
    bytes.set(chunk, from)
    stored.begun.set(keyOf(snapshot, 'begun'), { bytes, at: now() })
    return from + chunk.length
  }
  return {
    list: async () =>
      [...stored.whole.values()].flatMap(({ bytes, at, uid }) => {
        const snapshot = parseBackupHeader(bytes)?.snapshot
        return snapshot === undefined ? [] : [{ snapshot, since: at, ...(uid === undefined ? {} : { uid }) }]
      }),
    uploadedBytes: async (snapshot) => stored.begun.get(keyOf(snapshot, 'begun'))?.bytes.length ?? 0,
    requireSpace: async () => undefined,
    append: async (snapshot, from, body) => {
      let at = from
      for await (const chunk of body) at = grow(snapshot, at, chunk)
      return at
    },
    read: async (snapshot, stage) => {
      const { bytes } = found(snapshot, stage)
      return { bytes: bytes.length, data: inChunks(bytes) }
    },
    keep: async (snapshot) => {
      stored.whole.set(keyOf(snapshot, 'whole'), {
        bytes: found(snapshot, 'begun').bytes,
        at: now(),
        uid: snapshot.uid,
      })
      stored.begun.delete(keyOf(snapshot, 'begun'))
    },
    remove: async (snapshot, stage) => void stored[stage].delete(keyOf(snapshot, stage)),
    removeStaleUploads: async (at) => {
      const old = [...stored.begun].filter(([, partial]) => at - partial.at > WEEK_MS)
      for (const [key] of old) stored.begun.delete(key)
      return old.length
    },
    assign: async (_owner, copies) => {
      for (const copy of copies) {
        const unowned = stored.whole.get(backupKey(copy.cluster, copy.name))
        if (unowned !== undefined) stored.whole.set(keyOf(copy, 'whole'), { ...unowned, uid: copy.uid })
        stored.whole.delete(backupKey(copy.cluster, copy.name))
      }
    },
    locationOf: (cluster) => `memory/${cluster}`,
  }
}

/** Yields odd-sized chunks, like a network would. */
async function* inChunks(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 70_001) yield bytes.subarray(at, at + 70_001)
}
