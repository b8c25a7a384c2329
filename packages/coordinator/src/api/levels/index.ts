// The only place where responses are converted to a client's API level. Handlers know only the current API.
import { once, type Route } from '@drover/protocol'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { type LevelConverter, createConverterCompiler } from './converter.ts'
import { LEVEL_1 } from './level-1.ts'
import { LEVEL_2 } from './level-2.ts'
import { type FrozenApiLevel, routeKey, type ResponseShape } from './shape.ts'
import { withMessageTexts } from './message-texts.ts'

/** The API levels whose clients reject unknown fields and values, oldest first. */
export const FROZEN_API_LEVELS: readonly FrozenApiLevel[] = [LEVEL_1, LEVEL_2]

/** Converts a route's responses for one API level. */
export type ResponseFormat = {
  /** False if the converted response has an older shape than the route's schema. */
  readonly isCurrent: boolean
  readonly convert: LevelConverter
  /** Converts a single item, if the response is a list. */
  readonly convertItem: LevelConverter
}

const CURRENT_FORMAT: ResponseFormat = {
  isCurrent: true,
  convert: withMessageTexts,
  convertItem: withMessageTexts,
}

const compilerOf = memoizeByIdentity(createConverterCompiler)

const closedFormat = (level: FrozenApiLevel, shape: ResponseShape): ResponseFormat => {
  const compile = compilerOf(level)
  const item = typeof shape === 'object' && shape.kind === 'list' ? shape.of : 'any'
  return { isCurrent: false, convert: compile(shape), convertItem: compile(item) }
}

/**
 * Returns a function that picks a route's response format for an API level. If the route didn't exist at that
 * level, the next level that has it is used. That happens when a new client sends no level and the
 * coordinator's default level is old.
 */
const formatsOf = (
  shapeIn: (level: FrozenApiLevel) => ResponseShape | undefined,
): ((level: number) => ResponseFormat) => {
  const closed = FROZEN_API_LEVELS.flatMap((level) => {
    const shape = shapeIn(level)
    return shape === undefined ? [] : { level: level.level, form: once(() => closedFormat(level, shape)) }
  })
  return (wanted) => closed.find(({ level }) => level >= wanted)?.form() ?? CURRENT_FORMAT
}

/**
 * Returns a route's response format (or its stream's event format) for each API level. Responses to Drover
 * agents are never converted to an older level.
 */
export const responseFormatsOf = memoizeByIdentity(({ method, path, right }: Route) =>
  formatsOf(({ routes }) => (right === 'ticket' ? undefined : routes[routeKey(method, path)])),
)

/** Returns the format of an error response at an API level. */
export const errorFormatForLevel = formatsOf(({ schemas }) => schemas['Problem'])
