// Takes the lock, gets into trouble, and then reports whether it can still write.
import { once } from 'node:events'
import type { Db } from '../../../packages/coordinator/src/store/db.ts'
import {
  HEARTBEAT_TIMING,
  type HeartbeatTiming,
} from '../../../packages/coordinator/src/store/postgres/heartbeat.ts'
import { openPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { writeSetting } from '../../../packages/coordinator/src/store/settings.ts'
import { transact } from '../../../packages/coordinator/src/store/transact.ts'

export type HolderInput = {
  readonly url: string
  readonly trouble: keyof typeof TROUBLES
  readonly timing?: Partial<HeartbeatTiming>
}

const freeze = (): void => void process.kill(process.pid, 'SIGSTOP')

const TROUBLES = {
  'frozen while idle': async () => freeze(),
  'frozen in a transaction': (db: Db) =>
    transact(db, async (trx) => {
      await writeSetting(trx, { key: 'join-token-pin/by', value: 'old' })
      freeze()
    }),
  // The value is larger than the socket's buffers, so the server waits for the rest of the query.
  'frozen while sending a query': (db: Db) =>
    transact(db, async (trx) => {
      setImmediate(freeze)
      await writeSetting(trx, { key: 'join-token-pin/by', value: 'x'.repeat(64_000_000) })
    }),
  'busy in a transaction': (db: Db) =>
    transact(db, async (trx) => {
      await writeSetting(trx, { key: 'join-token-pin/by', value: 'old' })
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2 * HEARTBEAT_TIMING.silenceMs)
    }),
}

const { url, trouble, timing } = JSON.parse(process.env['HOLDER_INPUT'] ?? '') as HolderInput
const report = (text: string): void => void process.send?.(text)
const outcome = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'stored',
    () => 'refused',
  )

const { db } = await openPostgres(url, {
  onLost: () => report('lost'),
  timing: { ...HEARTBEAT_TIMING, ...timing },
})
report('active')
await once(process, 'message')
await outcome(TROUBLES[trouble](db))
report(await outcome(writeSetting(db, { key: 'join-token-pin/by', value: 'old' })))
