// Simulates the open browser tabs of the page benchmark. Their event streams are read in a separate process,
// as a browser would.
import { once } from 'node:events'
import { get } from 'node:https'
import type { EventStreamReaderJob } from './messages.ts'

const [{ url, sessions }] = (await once(process, 'message')) as [EventStreamReaderJob]
await Promise.all(
  sessions.map(
    (headers) =>
      new Promise((resolve, reject) => {
        get(url, { headers, rejectUnauthorized: false }, (response) =>
          response.statusCode === 200
            ? resolve(response.resume())
            : reject(new Error(String(response.statusCode))),
        ).once('error', reject)
      }),
  ),
)
process.send?.('reading')
