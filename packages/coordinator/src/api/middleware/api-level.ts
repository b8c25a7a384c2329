import { API_LEVEL, API_LEVEL_HEADER, DroverError } from '@drover/protocol'
import type { Api } from '../types.ts'

/** Refuses a request for an older API level. A client that asks for a newer one gets the current level. */
export const useApiLevel = (app: Api): void => {
  const current = String(API_LEVEL)
  app.addHook('onRequest', async ({ headers }, reply) => {
    reply.header(API_LEVEL_HEADER, current)
    const requested = String(headers[API_LEVEL_HEADER] ?? current)
    if (!/^[1-9]\d{0,5}$/.test(requested))
      throw new DroverError(
        'request.invalid',
        `the header Drover-Api-Level must be a number, such as ${current}`,
      )
    if (Number(requested) < API_LEVEL)
      throw new DroverError('request.level', `this coordinator serves API level ${current}, not ${requested}`)
  })
}
