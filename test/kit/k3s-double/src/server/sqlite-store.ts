import { chmodSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import type { Datastore } from '../datastore/datastore.ts'
import { openSqlite } from '../datastore/sqlite.ts'
import { pause, type FakeK3sContext } from '../context.ts'

/**
 * Opens `state.db` and the kine socket. If the file is corrupt, logs an error and retries every second until
 * the process stops.
 */
export async function openSqliteStore(context: FakeK3sContext): Promise<Datastore> {
  for (;;) {
    try {
      const store = await openSqlite(context.paths.db, context.log)
      rmSync(`${context.paths.server}/kine.sock`, { force: true })
      const socket = createServer((client) => client.destroy())
        .listen(`${context.paths.server}/kine.sock`)
        .unref()
      socket.once('listening', () => chmodSync(`${context.paths.server}/kine.sock`, 0o600))
      context.log('info', 'Kine available at unix://kine.sock')
      context.log('info', 'Opening etcd client connection with endpoints [unix://kine.sock]')
      return store
    } catch (error) {
      context.log(
        'error',
        `Failed to ping database connection: ${error instanceof Error ? error.message : String(error)}`,
      )
      await pause(context, 1000)
      if (context.stopping.aborted) throw error
    }
  }
}
