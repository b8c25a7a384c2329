import type { ServerResponse } from 'node:http'
import { type Event, EventSeqSchema, ROUTES } from '@drover/protocol'
import { answerForms } from '../api-levels/index.ts'
import type { Context } from '../context.ts'
import { readEvents } from '../store/events.ts'
import type { Handlers } from './types.ts'
import { maySee, resumeAfter } from './within.ts'

const BEAT = 15_000
const PAGE = 1000
const MOST_WAITING = 1_048_576

/** Streams all events as server-sent events, resuming after `Last-Event-ID` or `?after=`. */
export const events: Handlers<'event'> = {
  'event.follow': async (context, request, reply) => {
    const { query, headers } = request
    const after = query.after ?? EventSeqSchema.safeParse(headers['last-event-id']).data
    const from = after === undefined ? null : await resumeAfter(context, request, Number(after))
    reply.hijack()
    const { convert } = answerForms(ROUTES['event.follow'])(request.apiLevel)
    const reader = { raw: reply.raw, sees: (event: Event) => maySee(context, request, event), convert }
    await stream(context, reader, from)
    return reply
  },
}

/** An event stream's client: its response, which events it may see, and the conversion to its API level. */
type Reader = {
  readonly raw: ServerResponse
  readonly sees: (event: Event) => boolean
  readonly convert: (event: Event) => unknown
}

/**
 * Subscribes before reading the history so that no event is missed, and writes each event once, in order.
 * Cleans up when the client disconnects or can't be served.
 */
const stream = async (context: Context, reader: Reader, after: number | null): Promise<void> => {
  const { raw, sees, convert } = reader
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
    if (!sees(event)) return
    if (raw.writableLength < MOST_WAITING)
      raw.write(`id: ${String(event.seq)}\ndata: ${JSON.stringify(convert(event))}\n\n`)
    else raw.destroy()
  }
  const stop = context.listen((event) => (isLive ? write(event) : early.push(event)))
  const beat = setInterval(() => raw.write(': beat\n\n'), BEAT)
  const end = (): void => {
    clearInterval(beat)
    stop()
  }
  raw.once('close', end)
  if (raw.destroyed) return end()
  try {
    if (after !== null) await history(context, raw, { after, write, early })
  } catch (error) {
    context.log.error({ error }, "an event stream ended: its history can't be read")
    raw.destroy()
  }
  for (const event of early) write(event)
  isLive = true
}

type Reading = { readonly after: number; readonly write: (event: Event) => void; readonly early: Event[] }

/**
 * Sends stored events page by page, as fast as the client reads them. Live events buffered before a page is
 * queried can be dropped, because that page or a later one contains them.
 */
const history = async (context: Context, raw: ServerResponse, about: Reading): Promise<void> => {
  let from = about.after
  for (;;) {
    about.early.length = 0
    const page = await readEvents(context.db, from, PAGE)
    for (const event of page) {
      about.write(event)
      if (raw.writableNeedDrain) await drained(raw)
    }
    from = page.at(-1)?.seq ?? from
    if (page.length < PAGE || raw.destroyed) return
  }
}

/** Resolves when the client has read the buffered data or disconnected. */
const drained = (raw: ServerResponse): Promise<void> =>
  new Promise((resolve) => {
    const go = (): void => {
      raw.off('drain', go)
      raw.off('close', go)
      resolve()
    }
    raw.on('drain', go)
    raw.on('close', go)
  })
