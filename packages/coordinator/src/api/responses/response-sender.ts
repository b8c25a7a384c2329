import { Readable } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import type { FastifyReply } from 'fastify'
import { type Route, type RouteName, ROUTES } from '@drover/protocol'
import { serializerCompiler } from 'fastify-type-provider-zod'
import * as z from 'zod'
import { mapYielding } from '../../system/map-yielding.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { buildJsonArrayBody } from './list-body.ts'
import { toResponseJson, withMessageTexts } from './message-texts.ts'
import { sendCompressed } from './compression.ts'

type Serialize = (value: unknown) => string

/**
 * The item fields whose JSON is cached, for each list route that grows with the number of hosts. These
 * fields, such as a host's inventory, remain the same object between responses.
 */
const CACHED_ITEM_FIELDS: { readonly [N in RouteName]?: readonly string[] } = {
  'cluster.list': ['spec', 'why'],
  'host.list': ['inventory', 'seenAt', 'firewall', 'etcd', 'k3s'],
  'run.list': ['orders'],
}

/**
 * Returns a function that validates and serialises one list item, or null if the route returns no list.
 *
 * Validation is by far the slowest part, so routes in `CACHED_ITEM_FIELDS` validate only those fields, once
 * per object. Their other fields are built by the same code as in the single-item route, which is fully
 * validated.
 */
export const createListItemSerializer = (name: RouteName): Serialize | null => {
  const { method, path: url, response }: Route = ROUTES[name]
  if (!(response instanceof z.ZodArray)) return null
  const { element } = response
  const parts = CACHED_ITEM_FIELDS[name]
  const serializerOf = (schema: unknown): Serialize => {
    const serialize = serializerCompiler({ schema: schema as z.ZodType, method, url }) as Serialize
    return (value) => serialize(withMessageTexts(value))
  }
  if (parts === undefined || !(element instanceof z.ZodObject)) return serializerOf(element)
  const write = serializeByField(
    new Map(parts.map((key) => [key, memoizeByIdentity(serializerOf(element.shape[key]))])),
  )
  // An unchanged item is the same object, so its JSON can be cached.
  return memoizeByIdentity<object, string>(write) as Serialize
}

const serializeByField =
  (parts: ReadonlyMap<string, (part: object) => string>): Serialize =>
  (item) => {
    const rest = { ...(item as Record<string, object | null | undefined>) }
    let texts = ''
    for (const [key, write] of parts) {
      const part = rest[key] ?? null
      texts += `,"${key}":${part === null ? 'null' : write(part)}`
      rest[key] = undefined
    }
    return `${toResponseJson(rest).slice(0, -1)}${texts}}`
  }

const FIRST_CHUNK_BYTES = 65_536
const CHUNK_BYTES = 1_048_576
/** The maximum UTF-8 size of one UTF-16 code unit. */
const MAX_BYTES_PER_CHAR = 3

async function* chunksOf(
  items: readonly unknown[],
  serialize: (item: unknown) => string,
): AsyncGenerator<Buffer> {
  let chunk = Buffer.allocUnsafe(FIRST_CHUNK_BYTES)
  let end = 0
  end += chunk.write('[')
  for (const [index, item] of items.entries()) {
    const text = serialize(item)
    const maxBytes = text.length * MAX_BYTES_PER_CHAR + 2
    if (end + maxBytes > chunk.length) {
      yield chunk.subarray(0, end)
      await setImmediate()
      chunk = Buffer.allocUnsafe(Math.max(CHUNK_BYTES, maxBytes))
      end = 0
    }
    if (index > 0) end += chunk.write(',', end)
    end += chunk.write(text, end)
  }
  end += chunk.write(']', end)
  yield chunk.subarray(0, end)
}

/** Serialises a JSON array only as fast as the client reads it, so that its size doesn't add to the memory. */
export const streamJsonArray = (items: readonly unknown[], serialize: (item: unknown) => string): Readable =>
  Readable.from(chunksOf(items, serialize), { highWaterMark: 1 })

type Send = (reply: FastifyReply, response: unknown) => FastifyReply | Promise<FastifyReply>

const JSON_TYPE = 'application/json; charset=utf-8'
/**
 * Only responses up to this size are validated against their schema. Validating a plan for 1000 hosts would
 * block the event loop for 50 ms, and the same code produces the small responses that are validated.
 */
const MAX_VALIDATED_CHARS = 262_144

/**
 * A longer list is streamed, and like other large responses it isn't validated. Its JSON isn't cached either,
 * because a list of 10,000 hosts takes tens of megabytes.
 */
const MAX_BUFFERED_ITEMS = 1_000

/**
 * Serialises an object that contains lists. Each list entry's JSON is cached, because most entries reappear
 * unchanged in later responses.
 */
const createEntrySerializer = (): ((body: object) => Promise<Buffer>) => {
  const cached = memoizeByIdentity<object, string>(toResponseJson)
  const writeEntry = (entry: unknown): string =>
    typeof entry === 'object' && entry !== null ? cached(entry) : toResponseJson(entry)
  return async (body) => {
    const parts: Buffer[] = []
    for (const [name, value] of Object.entries(body).filter(([, field]) => field !== undefined)) {
      parts.push(Buffer.from(`${parts.length === 0 ? '{' : ','}"${name}":`))
      if (Array.isArray(value)) for await (const chunk of chunksOf(value, writeEntry)) parts.push(chunk)
      else parts.push(Buffer.from(toResponseJson(value)))
    }
    return Buffer.concat([...parts, Buffer.from('}')])
  }
}

/** Creates the function that sends a route's JSON responses. Lists are serialised in chunks. */
export const createResponseSender = (name: RouteName): Send => {
  const { isCompressed }: Route = ROUTES[name]
  if (isCompressed === true) {
    const bytesOf = memoizeByIdentity(createEntrySerializer())
    return async (reply, response) => sendCompressed(reply.type(JSON_TYPE), await bytesOf(response as object))
  }
  const item = createListItemSerializer(name)
  if (item !== null)
    return async (reply, response) => {
      const list = response as readonly unknown[]
      return reply
        .type(JSON_TYPE)
        .send(
          list.length > MAX_BUFFERED_ITEMS
            ? streamJsonArray(list, toResponseJson)
            : buildJsonArrayBody(await mapYielding(list, item), reply.raw),
        )
    }
  return async (reply, response) => {
    const [body] = await mapYielding([response], withMessageTexts)
    const text = JSON.stringify(body)
    // Fastify validates an object against the route's schema, but sends a string unchanged.
    return text.length <= MAX_VALIDATED_CHARS ? reply.send(body) : reply.type(JSON_TYPE).send(text)
  }
}
