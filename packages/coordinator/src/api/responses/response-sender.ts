import type { FastifyReply } from 'fastify'
import { type Route, type RouteName, ROUTES } from '@drover/protocol'
import { type ResponseFormat, responseFormatsOf } from '../levels/index.ts'
import { mapYielding } from '../../system/map-yielding.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { createListItemSerializer } from './list-item-serializer.ts'
import { buildJsonArrayBody } from './list-body.ts'
import { sendCompressed } from './compression.ts'
import { streamJsonArray } from './list-stream.ts'

type Send = (reply: FastifyReply, response: unknown) => FastifyReply | Promise<FastifyReply>

const JSON_TYPE = 'application/json; charset=utf-8'
/**
 * Only responses up to this size are validated against their schema. Validating a plan for 1000 hosts would
 * block the event loop for 50 ms, and the same code produces the small responses that are validated.
 */
const MAX_VALIDATED_CHARS = 262_144

/**
 * A longer list is streamed, and like other large responses it isn't validated. That of 10,000 hosts has tens
 * of megabytes, so its JSON isn't cached either.
 */
const MAX_BUFFERED_ITEMS = 1_000

/** Serialises an object with lists of entries. An entry is serialised once, because most outlast the object. */
const createEntrySerializer = ({ convert }: ResponseFormat): ((body: object) => string) => {
  const write = (value: unknown): string => JSON.stringify(convert(value))
  const cached = memoizeByIdentity<object, string>(write)
  const writeEntry = (entry: unknown): string =>
    typeof entry === 'object' && entry !== null ? cached(entry) : write(entry)
  const writeField = (value: unknown): string =>
    Array.isArray(value) ? `[${value.map(writeEntry).join()}]` : write(value)
  return (body) => {
    const fields = Object.entries(body).filter(([, value]) => value !== undefined)
    return `{${fields.map(([name, value]) => `"${name}":${writeField(value)}`).join()}}`
  }
}

const createSenderForLevel = (name: RouteName, form: ResponseFormat): Send => {
  const { isCompressed }: Route = ROUTES[name]
  if (isCompressed === true) {
    const serialize = form.isCurrent
      ? createEntrySerializer(form)
      : (body: object) => JSON.stringify(form.convert(body))
    const bytesOf = memoizeByIdentity((body: object) => Buffer.from(serialize(body)))
    return (reply, response) => sendCompressed(reply.type(JSON_TYPE), bytesOf(response as object))
  }
  const item = createListItemSerializer(name, form)
  if (item !== null)
    return async (reply, response) => {
      const list = response as readonly unknown[]
      return reply
        .type(JSON_TYPE)
        .send(
          list.length > MAX_BUFFERED_ITEMS
            ? streamJsonArray(list, (one) => JSON.stringify(form.convertItem(one)))
            : buildJsonArrayBody(await mapYielding(list, item), reply.raw),
        )
    }
  return async (reply, response) => {
    const [converted] = await mapYielding([response], form.convert)
    const text = JSON.stringify(converted)
    // Fastify validates an object against the route's schema, but sends a string unchanged.
    return form.isCurrent && text.length <= MAX_VALIDATED_CHARS
      ? reply.send(converted)
      : reply.type(JSON_TYPE).send(text)
  }
}

/**
 * Creates the function that sends a route's JSON responses at the request's API level. Lists are serialised
 * in chunks.
 */
export const createResponseSender = (name: RouteName): Send => {
  const forms = responseFormatsOf(ROUTES[name])
  const senders = memoizeByIdentity((form: ResponseFormat) => createSenderForLevel(name, form))
  return (reply, response) => senders(forms(reply.request.apiLevel))(reply, response)
}
