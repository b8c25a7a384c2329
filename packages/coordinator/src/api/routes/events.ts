import type { ServerResponse } from 'node:http'
import { type Event, EventSeqSchema } from '@drover/protocol'
import { toResponseJson } from '../responses/message-texts.ts'
import type { Context } from '../../fleet/context.ts'
import { readEvents } from '../../store/events.ts'
import type { Handlers } from '../types.ts'
import { canSeeEvent, scopedResumeSeq } from '../middleware/cluster-scope.ts'

type Deps = Pick<Context, 'db' | 'log' | 'listen'>

const HEARTBEAT_INTERVAL_MS = 15_000
const PAGE_SIZE = 1000
const MAX_BUFFERED_BYTES = 1_048_576

/** Streams all events as server-sent events, resuming after `Last-Event-ID` or `?after=`. */
export const eventHandlers: Handlers<'event'> = {
  'event.follow': async (context, request, reply) => {
    const { query, headers } = request
    const after = query.after ?? EventSeqSchema.safeParse(headers['last-event-id']).data
    const from = after === undefined ? null : await scopedResumeSeq(context, request, Number(after))
    reply.hijack()
    const subscriber = {
      raw: reply.raw,
      isVisible: (event: Event) => canSeeEvent(context, request, event),
    }
    await streamEvents(context, subscriber, from)
    return reply
  },
}

/** An event stream's client: its response, and which events it may see. */
type Subscriber = {
  readonly raw: ServerResponse
  readonly isVisible: (event: Event) => boolean
}

/**
 * Subscribes before reading the history so that no event is missed, and writes each event once, in order.
 * Cleans up when the client disconnects or can't be served.
 */
const streamEvents = async (context: Deps, subscriber: Subscriber, after: number | null): Promise<void> => {
  const { raw, isVisible } = subscriber
  raw.writeHead(200, {
    'content-type': 'text/event-stream',
    'cache-control': 'no-store',
    connection: 'keep-alive',
  })
  raw.write(': drover\n\n')
  let last = after ?? -1
  const early: Event[] = []
  let isLive = after === null
  const write = (event: Event): void => {
    if (event.seq <= last) return
    last = event.seq
    if (!isVisible(event)) return
    if (raw.writableLength < MAX_BUFFERED_BYTES)
      raw.write(`id: ${String(event.seq)}\ndata: ${toResponseJson(event)}\n\n`)
    else raw.destroy()
  }
  const stop = context.listen((event) => (isLive ? write(event) : early.push(event)))
  const heartbeat = setInterval(() => raw.write(': beat\n\n'), HEARTBEAT_INTERVAL_MS)
  const end = (): void => {
    clearInterval(heartbeat)
    stop()
  }
  raw.once('close', end)
  if (raw.destroyed) return end()
  try {
    if (after !== null) await replayHistory(context, raw, { after, write, early })
  } catch (error) {
    context.log.error({ error }, "an event stream ended: its history can't be read")
    raw.destroy()
  }
  for (const event of early) write(event)
  isLive = true
}

type ReplayState = { readonly after: number; readonly write: (event: Event) => void; readonly early: Event[] }

/**
 * Sends stored events page by page, as fast as the client reads them. Live events buffered before a page is
 * queried can be dropped, because that page or a later one contains them.
 */
const replayHistory = async (context: Deps, raw: ServerResponse, options: ReplayState): Promise<void> => {
  let from = options.after
  for (;;) {
    options.early.length = 0
    const page = await readEvents(context.db, from, PAGE_SIZE)
    for (const event of page) {
      options.write(event)
      if (raw.writableNeedDrain) await waitForDrain(raw)
    }
    from = page.at(-1)?.seq ?? from
    if (page.length < PAGE_SIZE || raw.destroyed) return
  }
}

/** Resolves when the client has read the buffered data or disconnected. */
const waitForDrain = (raw: ServerResponse): Promise<void> =>
  new Promise((resolve) => {
    const go = (): void => {
      raw.off('drain', go)
      raw.off('close', go)
      resolve()
    }
    raw.on('drain', go)
    raw.on('close', go)
  })
