import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { proxySettingsFromEnv } from '@drover/protocol'
import { readLanAddresses } from '@drover/protocol/node'
import { PROCESS_TERMINAL } from './app/commands/prompt.ts'
import type { DatabaseCommandContext } from './app/commands/init.ts'
import { startSystemdWatchdog } from './system/systemd-watchdog.ts'
import { followOwnAddress } from './app/startup/follow-own-address.ts'
import { runWithRestarts } from './app/startup/restart-on-change.ts'
import { createLog, type Log } from './system/log.ts'
import { readSettings } from './system/data-dir.ts'
import { containerHostAddresses, localAddresses } from './system/local-addresses.ts'
import { runProgram } from './app/program.ts'
import { startAfterStandby } from './app/startup/start-after-standby.ts'
import { startListeningFirst } from './app/startup/start-listening-first.ts'
import type { StartOptions } from './app/startup/create-context.ts'
import { readDatabaseUrl } from './store/database-url.ts'

const moduleFolder = dirname(fileURLToPath(import.meta.url))
/** The version of this build, put in by the bundler. */
const version = process.env['DROVER_VERSION'] ?? '0.0.0-dev'

const startOptionsOf = ({ dataDir, nativeBinding }: DatabaseCommandContext, log: Log): StartOptions => ({
  dataDir,
  assetsFolder: process.env['DROVER_ASSETS'] ?? join(moduleFolder, 'assets'),
  version,
  log,
  addresses:
    process.env['DROVER_CONTAINER'] === '1'
      ? containerHostAddresses(readSettings(dataDir).advertise)
      : localAddresses(),
  proxies: proxySettingsFromEnv(process.env),
  ...(nativeBinding === undefined ? {} : { nativeBinding }),
})

/**
 * Replaces this process with a new one that has the same process id. Nothing that was under way goes on, and
 * no supervisor is needed or sees a failure.
 */
const restartProcess = (): never => {
  process.execve?.(
    process.execPath,
    [process.execPath, ...process.execArgv, ...process.argv.slice(1)],
    process.env,
  )
  process.exit(1)
}

/**
 * Errors are ignored, because a full disk or damaged settings mustn't stop a running coordinator. The next
 * start reports such problems.
 */
const followAddressOf = async ({ dataDir }: DatabaseCommandContext, log: Log): Promise<boolean> => {
  const own = { all: localAddresses(), lan: readLanAddresses() }
  const urls = await followOwnAddress(dataDir, own).catch(() => null)
  if (urls !== null) log.warn({}, `this machine has a new address: advertising ${urls.join(' ')}`)
  return urls !== null
}

const serve = async (target: DatabaseCommandContext, unlock: () => void): Promise<void> => {
  const log = createLog(process.env['DROVER_LOG'] ?? 'info')
  const url = readDatabaseUrl(target.dataDir)
  const now = { isServing: false, isStopping: false }
  const onLost = ({ message }: Error): void => {
    log.error({}, `${message}: ${now.isStopping ? 'stopping' : 'restarting as a standby'}`)
    if (now.isStopping) process.exit(0)
    restartProcess()
  }
  const begin = async () => {
    now.isServing = false
    const options = startOptionsOf(target, log)
    const started = await (url === undefined
      ? startListeningFirst(options)
      : startAfterStandby({ ...options, url, onLost }))
    now.isServing = true
    return started
  }
  const failed = (error: unknown): void => {
    log.error({ error }, 'restart failed')
    process.exit(1)
  }
  // On PostgreSQL the address is never updated automatically, because coordinators know each other by their
  // addresses.
  const followAddress = async (): Promise<boolean> => url === undefined && followAddressOf(target, log)
  const starting = runWithRestarts({ begin, failed, followAddress })
  // A standby may wait for months, so on PostgreSQL the watchdog and signal handlers don't wait for the
  // start.
  if (url === undefined) await starting
  const stopWatchdog = startSystemdWatchdog(process.env)
  const stop = async (): Promise<void> => {
    now.isStopping = true
    stopWatchdog()
    if (now.isServing) await (await starting).stop().finally(unlock)
  }
  for (const signal of ['SIGTERM', 'SIGINT'] as const)
    process.once(signal, () => {
      stop().then(
        () => process.exit(0),
        () => process.exit(1),
      )
    })
  await starting
}

process.exitCode = await runProgram(process.argv.slice(2), {
  here: moduleFolder,
  root: process.env['DROVER_HOME'] ?? '/var/lib/drover-coordinator',
  version,
  serve,
  env: process.env,
  err: (text) => void process.stderr.write(text),
  ...PROCESS_TERMINAL,
})
// After a failed start, an open connection would keep the process and its lock alive.
if (process.exitCode !== 0 && process.argv[2] === 'serve') process.exit()
