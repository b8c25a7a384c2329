// A user of the applications, on the lab's admin machine.
import { randomUUID } from 'node:crypto'
import type { VantagePoint } from '../vantage.ts'
import {
  type Collection,
  COLLECTION_NAMES,
  COLLECTIONS,
  type Contents,
  valueFor,
  type Write,
} from './writes.ts'

const CURL = [
  'curl',
  '--silent',
  '--parallel',
  '--parallel-immediate',
  '--parallel-max',
  '8',
  '--config',
  '-',
]
const TIMEOUT_SECONDS = 5
const INTERVAL_MS = 1000
const CREATED = '201'

type Machine = Pick<VantagePoint, 'exec'>
export type Request = {
  readonly address: string
  readonly site: string
  readonly path: string
  /** Makes it a PUT. */
  readonly body?: string
}

/** Each request has a connection of its own, so that it may reach another pod of the Ingress controller. */
const curlOptionsFor = ({ address, site, path, body }: Request): string => `url = http://${address}${path}
noproxy = *
max-time = ${String(TIMEOUT_SECONDS)}
header = "Host: ${site}"
header = "Connection: close"
${body === undefined ? '' : `request = PUT\ndata = ${body}`}
`

/** Returns the HTTP status of each request, or `nothing`. */
export const sendRequests = async (
  from: Machine,
  requests: readonly Request[],
): Promise<readonly string[]> => {
  const stdin = requests
    .map((one, at) => `${curlOptionsFor(one)}output = /dev/null\nwrite-out = "${String(at)}=%{http_code}&"\n`)
    .join('next\n')
  const statuses = new URLSearchParams((await from.exec(CURL, { stdin, timeoutMs: 600_000 })).stdout)
  return requests.map((_, at) => (statuses.get(String(at)) ?? '000').replace('000', 'nothing'))
}

export type Attempt = Write & { readonly status: string; readonly isAcknowledged: boolean }

export const createClient = (machine: Machine) => {
  const acknowledged = new Set<Write>()

  /** Writes a new row or file for each entry of `collections`. */
  const write = async (address: string, collections = COLLECTION_NAMES): Promise<readonly Attempt[]> => {
    const from = Date.now()
    const writes = collections.map((collection) => ({ collection, key: randomUUID() }))
    const statuses = await sendRequests(
      machine,
      writes.map(({ collection, key }) => {
        const { site } = COLLECTIONS[collection]
        return { address, site, path: `/${collection}/${key}`, body: valueFor(key) }
      }),
    )
    const attempts = writes.map((one, at) => {
      const status = statuses[at] ?? ''
      return { ...one, from, to: Date.now(), status, isAcknowledged: status === CREATED }
    })
    for (const attempt of attempts) if (attempt.isAcknowledged) acknowledged.add(attempt)
    return attempts
  }

  /** Returns null unless the application answers. */
  const read = async (address: string, collection: Collection): Promise<Contents | null> => {
    const stdin = curlOptionsFor({ address, site: COLLECTIONS[collection].site, path: `/${collection}` })
    const { code, stdout } = await machine.exec([...CURL, '--fail'], { stdin })
    return code === 0 ? (JSON.parse(stdout) as Contents) : null
  }

  /** Writes to every collection each second. The returned function stops that. */
  const keepWriting = (address: string, onAttempt?: (attempt: Attempt) => void): (() => Promise<void>) => {
    const running: Promise<void>[] = []
    const writeOnce = async (): Promise<void> => {
      for (const attempt of await write(address)) onAttempt?.(attempt)
    }
    const timer = setInterval(() => running.push(writeOnce()), INTERVAL_MS)
    return async () => {
      clearInterval(timer)
      await Promise.all(running)
    }
  }

  return { acknowledged, write, read, keepWriting }
}

export type Client = ReturnType<typeof createClient>
