// The open pages of the page bench: a process of their own reads their streams, as browsers are.
import { once } from 'node:events'
import { get } from 'node:https'
import type { Streams } from './messages.ts'

const [{ url, sessions }] = (await once(process, 'message')) as [Streams]
await Promise.all(
  sessions.map(
    (headers) =>
      new Promise((resolve, reject) => {
        get(url, { headers, rejectUnauthorized: false }, (answer) =>
          answer.statusCode === 200 ? resolve(answer.resume()) : reject(new Error(String(answer.statusCode))),
        ).once('error', reject)
      }),
  ),
)
process.send?.('reading')
