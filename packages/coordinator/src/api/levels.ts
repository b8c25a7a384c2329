import { API_LEVEL, type ApiLevels, DroverError, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import { defaultApiLevel, readDefaultApiLevel } from '../store/api-level.ts'
import { isValidToken, readApiToken, readApiTokens } from '../store/api-tokens.ts'
import type { Handlers } from './types.ts'

const readLevels = async ({ db, wallTime }: Context): Promise<ApiLevels> => ({
  newest: API_LEVEL,
  default: await readDefaultApiLevel(db),
  tokens: (await readApiTokens(db))
    .filter((row) => row.api_level !== null && isValidToken(row, wallTime()))
    .map(({ id, owner, api_level }) => ({ id, name: owner, level: api_level })),
})

/**
 * Handlers for the default API level, which applies to requests that specify none. It is set per installation
 * or per token.
 */
export const levels: Handlers<'level'> = {
  'level.read': readLevels,

  'level.set': async (context, { body: { level }, principal }) => {
    const said = say('api-level.set', { who: principal.name, level })
    await context.turn(() =>
      commit(context, { settings: [defaultApiLevel(level)], events: [{ at: context.now(), said }] }),
    )
    return readLevels(context)
  },

  'level.token': (context, { params: { id }, body: { level }, principal }) =>
    context.turn(async () => {
      const row = await readApiToken(context.db, id)
      if (row === null || !isValidToken(row, context.wallTime()))
        throw new DroverError('resource.unknown', `there is no valid API token ${id}`)
      const said = say('api-level.token', { who: principal.name, id, level: level ?? 'the default' })
      await commit(context, {
        apiTokens: [{ ...row, api_level: level }],
        events: [{ at: context.now(), cluster: row.cluster, said }],
      })
      return { id, name: row.owner, level }
    }),
}
