import { randomUUID } from 'node:crypto'
import { DroverError, type ForAgent, type FromAgent } from '@drover/protocol'
import type { Context } from '../context.ts'
import type { HostRow } from '../store/hosts.ts'
import { ANSWERS, type Answer, type Question } from './questions.ts'

/** Default time that a host has to respond to a query. */
export const ANSWER_LIMIT_S = 10

/**
 * The query to send. `take` receives each part of the response, and returns null until the result is
 * complete.
 */
type Asked<Q extends Question, Whole> = {
  readonly t: Q
  readonly body: Omit<ForAgent<Q>, 'id'>
  readonly take: (part: FromAgent<Answer<Q>>) => Whole | null
  readonly limitS?: number
}

/**
 * Sends a query to a host and waits for the complete response. Throws `host.offline` or `step.timeout` if
 * none arrives.
 */
export const askHost = async <Q extends Question, Whole>(
  context: Context,
  host: Pick<HostRow, 'id' | 'name'>,
  { t, body, take, limitS = ANSWER_LIMIT_S }: Asked<Q, Whole>,
): Promise<Whole> => {
  const session = context.hub().session(host.id)
  if (session === undefined) throw new DroverError('host.offline', `${host.name} isn't connected`)
  const id = randomUUID()
  const answered = Promise.withResolvers<Whole>()
  const late = `${host.name} didn't answer within ${String(limitS)} s`
  const timer = setTimeout(() => answered.reject(new DroverError('step.timeout', late)), limitS * 1000)
  context.questions.set(id, {
    host: host.id,
    answer: ANSWERS[t],
    take: (part) => {
      const whole = take(part as FromAgent<Answer<Q>>)
      if (whole !== null) answered.resolve(whole)
    },
  })
  try {
    session
      .send(t, { id, ...body })
      .catch(() => answered.reject(new DroverError('host.offline', `${host.name} has just disconnected`)))
    return await answered.promise
  } finally {
    clearTimeout(timer)
    context.questions.delete(id)
  }
}

/**
 * Passes a response part to its pending query. It is dropped if the query is unknown, was sent to another
 * host or expects another message type.
 */
export const takeAnswer = <T extends Answer>(
  context: Context,
  host: string,
  { t, part }: { readonly t: T; readonly part: FromAgent<T> },
): void => {
  const pending = context.questions.get(part.re)
  if (pending?.host === host && pending.answer === t) pending.take(part)
}
