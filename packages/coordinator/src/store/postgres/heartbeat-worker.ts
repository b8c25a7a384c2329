// The worker thread of heartbeat.ts. It reports 'ready', and later why it has stopped.
import { setTimeout as wait } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'
import type { Client, QueryConfig } from 'pg'
import { connect } from './connect.ts'
import type { HeartbeatInput, HeartbeatReport } from './heartbeat.ts'

const { target, setUp, ticks, timing } = workerData as HeartbeatInput
const report = (message: HeartbeatReport): void => parentPort?.postMessage(message)

const sendHeartbeats = async (client: Client): Promise<never> => {
  client.on('error', ({ message }) => report({ stopped: message }))
  const query = (text: string) => client.query({ text, query_timeout: timing.answerMs } as QueryConfig)
  await query(setUp)
  report('ready')
  // Count missed beats instead of elapsed time. A freeze of the whole process stops both threads, and must
  // not be mistaken for a blocked event loop.
  for (let missed = 0; missed * timing.everyMs < timing.maxStallMs;) {
    await wait(timing.everyMs)
    await query('select 1')
    missed = Atomics.exchange(ticks, 0, 0) === 0 ? missed + 1 : 0
  }
  throw new Error(`the coordinator was unresponsive for ${String(timing.maxStallMs / 1000)} s`)
}

connect(target)
  .then((client) => sendHeartbeats(client).finally(() => client.connection.stream.destroy()))
  .catch(({ message, code = '' }: NodeJS.ErrnoException) =>
    report({ stopped: message === 'Query read timeout' ? "it doesn't answer" : message || code }),
  )
