import { isDeepStrictEqual } from 'node:util'
import { defineFeatureState, deleteKey } from '../../../fleet/state/feature-state.ts'
import type { Task } from '../../../fleet/task.ts'
import { readSecret, secretId } from '../../../store/secrets.ts'

/** Whether each cluster's first agent token is also its first server token, as in a k3s set up without one. */
export const sharedTokensOf = defineFeatureState(() => new Map<string, boolean>(), {
  onClusterDeleted: deleteKey,
})

export const COMPARE_TOKENS_TASK: Task = {
  name: 'compare-tokens',
  summary: "Finds adopted clusters whose agents have the server's token",
  everyMs: 5_000,
  atStart: true,
  isDue: ({ state }, { name }) => !sharedTokensOf(state).has(name),
  perCluster: async ({ db, keys, state }, { name }) => {
    // An adopted cluster has no tokens until its first server has reported them.
    const read = (token: string): Promise<Uint8Array | null> =>
      readSecret(db, secretId(name, token), keys.kek).catch(() => null)
    const server = await read('server-token')
    const agent = await read('agent-token')
    if (server !== null && agent !== null) sharedTokensOf(state).set(name, isDeepStrictEqual(server, agent))
  },
}
