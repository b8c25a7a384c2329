// The only place where responses are converted to a client's API level. Handlers know only the current API.
import { once, type Route } from '@drover/protocol'
import { onceFor } from '../once-for.ts'
import { type Convert, createCompiler } from './converter.ts'
import { LEVEL_1 } from './level-1.ts'
import { LEVEL_2 } from './level-2.ts'
import { type Level, routeKey, type Shape } from './shape.ts'
import { withTexts } from './with-texts.ts'

/** The API levels whose clients reject unknown fields and values, oldest first. */
export const CLOSED_LEVELS: readonly Level[] = [LEVEL_1, LEVEL_2]

/** Converts a route's responses for one API level. */
export type AnswerForm = {
  /** False if the converted response has an older shape than the route's schema. */
  readonly isCurrent: boolean
  readonly convert: Convert
  /** Converts a single item, if the response is a list. */
  readonly convertItem: Convert
}

const OPEN: AnswerForm = { isCurrent: true, convert: withTexts, convertItem: withTexts }

const compilerOf = onceFor(createCompiler)

const closedForm = (level: Level, shape: Shape): AnswerForm => {
  const compile = compilerOf(level)
  const item = typeof shape === 'object' && shape.kind === 'list' ? shape.of : 'any'
  return { isCurrent: false, convert: compile(shape), convertItem: compile(item) }
}

/**
 * Returns the format for each API level. A route missing from a level uses the next level that has it,
 * because an installation's default level also applies to newer clients that specify none.
 */
const formsOf = (shapeIn: (level: Level) => Shape | undefined): ((level: number) => AnswerForm) => {
  const closed = CLOSED_LEVELS.flatMap((level) => {
    const shape = shapeIn(level)
    return shape === undefined ? [] : { level: level.level, form: once(() => closedForm(level, shape)) }
  })
  return (wanted) => closed.find(({ level }) => level >= wanted)?.form() ?? OPEN
}

/**
 * Returns the formats of a route's response, or of its stream's events. Routes that agents call have no API
 * level.
 */
export const answerForms = onceFor(({ method, path, right }: Route) =>
  formsOf(({ routes }) => (right === 'ticket' ? undefined : routes[routeKey(method, path)])),
)

/** Returns the format of an error response at an API level. */
export const problemForm = formsOf(({ schemas }) => schemas['Problem'])
