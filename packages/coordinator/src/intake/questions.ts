import type { FromAgent } from '@drover/protocol'

/** Maps each host query to the message type of its response, which may arrive in several parts. */
export const ANSWERS = {
  'logs.read': 'logs.chunk',
  'logs.search': 'logs.found',
  'paths.listen': 'paths.listening',
  'paths.probe': 'paths.probed',
  'audit.read': 'audit.heads',
} as const
export type Question = keyof typeof ANSWERS
/** The message type with which a host responds to a query. */
export type Answer<Q extends Question = Question> = (typeof ANSWERS)[Q]

/** A query that awaits a host's response. `take` receives each part. */
type Pending = {
  readonly host: string
  readonly answer: Answer
  readonly take: (part: FromAgent<Answer>) => void
}

/** The queries that await a host's response, by id. */
export type Questions = Map<string, Pending>
