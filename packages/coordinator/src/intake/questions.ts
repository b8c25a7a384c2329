import type { FromAgent } from '@drover/protocol'

/** Each question to a host, and the message that answers it, whole or in parts. */
export const ANSWERS = {
  'logs.read': 'logs.chunk',
  'logs.search': 'logs.found',
  'paths.listen': 'paths.listening',
  'paths.probe': 'paths.probed',
  'audit.read': 'audit.heads',
} as const
/** See {@link ANSWERS}. */
export type Question = keyof typeof ANSWERS
/** The message that a question is answered with. */
export type Answer<Q extends Question = Question> = (typeof ANSWERS)[Q]

/** A question that waits for its host; `take` gets the parts of its answer. */
type Pending = {
  readonly host: string
  readonly answer: Answer
  readonly take: (part: FromAgent<Answer>) => void
}

/** Questions that wait for their host, by id. */
export type Questions = Map<string, Pending>
