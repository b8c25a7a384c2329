import type { FastifyReply } from 'fastify'
import { type Route, type RouteName, ROUTES } from '@drover/protocol'
import { type AnswerForm, answerForms } from '../api-levels/index.ts'
import { inPieces } from '../in-pieces.ts'
import { onceFor } from '../once-for.ts'
import { itemWriter } from './item-writer.ts'
import { listBody } from './list-body.ts'
import { sendPackedJson } from './packed.ts'

type Send = (reply: FastifyReply, answer: unknown) => FastifyReply | Promise<FastifyReply>

const JSON_TYPE = 'application/json; charset=utf-8'
/**
 * Only responses up to this size are validated against their schema. Validating a plan for 1000 hosts would
 * block the event loop for 50 ms, and the same code produces the small responses that are validated.
 */
const MAX_CHECKED = 262_144

const senderIn = (name: RouteName, form: AnswerForm): Send => {
  const { isPacked }: Route = ROUTES[name]
  if (isPacked === true) {
    const convert = onceFor<object, unknown>(form.convert)
    return (reply, answer) => sendPackedJson(reply, convert(answer as object) as object)
  }
  const item = itemWriter(name, form)
  if (item !== null)
    return async (reply, list) =>
      reply.type(JSON_TYPE).send(listBody(await inPieces(list as unknown[], item), reply.raw))
  return async (reply, answer) => {
    const [converted] = await inPieces([answer], form.convert)
    const text = JSON.stringify(converted)
    // Fastify validates an object against the route's schema, but sends a string unchanged.
    return form.isCurrent && text.length <= MAX_CHECKED
      ? reply.send(converted)
      : reply.type(JSON_TYPE).send(text)
  }
}

/**
 * Creates the function that sends a route's JSON responses at the request's API level. Lists are serialised
 * in chunks.
 */
export const answerSender = (name: RouteName): Send => {
  const forms = answerForms(ROUTES[name])
  const senders = onceFor((form: AnswerForm) => senderIn(name, form))
  return (reply, answer) => senders(forms(reply.request.apiLevel))(reply, answer)
}
