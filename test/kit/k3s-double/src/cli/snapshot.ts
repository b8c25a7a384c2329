import { SNAPSHOT_FLAGS } from '../config/flags.ts'
import { readOptions } from '../config/options.ts'
import { statusMessageOf, sendRequest } from '../agent/client.ts'
import { parseToken } from '../config/token.ts'
import { readText } from '../files.ts'
import { FatalError, makeLog } from '../log.ts'
import { DATA_DIR, buildK3sPaths } from '../paths.ts'
import type { Invocation } from './run-node.ts'

/**
 * Implements `k3s etcd-snapshot …` by calling the running server. Every subcommand fails, as it does on a
 * SQLite server.
 */
export async function runEtcdSnapshotCommand(invocation: Invocation): Promise<number> {
  const log = makeLog(invocation.write)
  const [, ...rest] = invocation.given
  const paths = buildK3sPaths(invocation.env['K3S_DOUBLE_ROOT'] ?? '', DATA_DIR)
  readOptions(
    {
      command: 'etcd-snapshot',
      flags: SNAPSHOT_FLAGS,
      given: rest.filter((word) => word.startsWith('-')),
      env: {},
      configFile: paths.config,
    },
    log,
  )
  const token = readText(paths.token)
  if (token === undefined) throw new FatalError(`Error: open ${paths.token}: no such file or directory`)
  const secret = parseToken(token.trim()).secret
  const answer = await sendRequest(
    { url: 'https://127.0.0.1:6443', basic: `server:${secret}` },
    { method: 'POST', path: '/db/snapshot', body: '{}' },
  ).catch((error: unknown) => {
    throw new FatalError(`Error: ${error instanceof Error ? error.message : String(error)}`)
  })
  throw new FatalError(`Error: see server log for details: ${statusMessageOf(answer)}`)
}
