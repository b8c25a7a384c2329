import { API_LEVEL, type ApiLevels, createMessage, DroverError } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { readDefaultApiLevel } from '../../store/settings.ts'
import { isValidToken, readApiToken, readApiTokens } from '../../store/auth/api-tokens.ts'
import type { Handlers } from '../types.ts'

type Deps = CommitDeps & Pick<Context, 'wallTime' | 'withLock'>

const readLevels = async ({ db, wallTime }: Deps): Promise<ApiLevels> => ({
  newest: API_LEVEL,
  default: await readDefaultApiLevel(db),
  tokens: (await readApiTokens(db))
    .filter((row) => row.api_level !== null && isValidToken(row, wallTime()))
    .map(({ id, owner, api_level }) => ({ id, name: owner, level: api_level })),
})

/**
 * Handlers for the default API level, which applies to requests that specify none. It is set coordinator-wide
 * or per token.
 */
export const apiLevelHandlers: Handlers<'level'> = {
  'level.read': readLevels,

  'level.set': async (context, { body: { level }, principal }) => {
    const message = createMessage('api-level.set', { who: principal.name, level })
    await context.withLock(() =>
      commit(context, {
        settings: [{ key: 'api-level', value: level }],
        events: [{ at: context.now(), said: message }],
      }),
    )
    return readLevels(context)
  },

  'level.token': (context, { params: { id }, body: { level }, principal }) =>
    context.withLock(async () => {
      const row = await readApiToken(context.db, id)
      if (row === null || !isValidToken(row, context.wallTime()))
        throw new DroverError('resource.unknown', `there is no valid API token ${id}`)
      const message = createMessage('api-level.token', {
        who: principal.name,
        id,
        level: level ?? 'the default',
      })
      await commit(context, {
        apiTokens: [{ ...row, api_level: level }],
        events: [{ at: context.now(), cluster: row.cluster, said: message }],
      })
      return { id, name: row.owner, level }
    }),
}
