// The one place where answers are converted for the API level of a client. Handlers only know the current API.
import { once, type Route } from '@drover/protocol'
import { onceFor } from '../once-for.ts'
import { type Convert, createCompiler } from './converter.ts'
import { LEVEL_1 } from './level-1.ts'
import { LEVEL_2 } from './level-2.ts'
import { type Level, routeKey, type Shape } from './shape.ts'
import { withTexts } from './with-texts.ts'

/** The levels whose clients refuse what they don't know, oldest first. */
export const CLOSED_LEVELS: readonly Level[] = [LEVEL_1, LEVEL_2]

/** How the answers of a route are written for one API level. */
export type AnswerForm = {
  /** False where the result has an older shape than the route's schema. */
  readonly isCurrent: boolean
  readonly convert: Convert
  /** The same for one item, where the answer is a list. */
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
 * The form for each level. A route that a level doesn't have answers at the next one that has it: the default
 * level of an installation also serves the clients of later releases that name none.
 */
const formsOf = (shapeIn: (level: Level) => Shape | undefined): ((level: number) => AnswerForm) => {
  const closed = CLOSED_LEVELS.flatMap((level) => {
    const shape = shapeIn(level)
    return shape === undefined ? [] : { level: level.level, form: once(() => closedForm(level, shape)) }
  })
  return (wanted) => closed.find(({ level }) => level >= wanted)?.form() ?? OPEN
}

/** The forms of a route's answer, or of the events of its stream. What agents call has no API level. */
export const answerForms = onceFor(({ method, path, right }: Route) =>
  formsOf(({ routes }) => (right === 'ticket' ? undefined : routes[routeKey(method, path)])),
)

/** The form of an error at a level. */
export const problemForm = formsOf(({ schemas }) => schemas['Problem'])
