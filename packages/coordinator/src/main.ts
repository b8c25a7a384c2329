import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { proxySettingsFromEnv } from '@drover/protocol'
import { PROCESS_TERMINAL } from './commands/prompt.ts'
import type { DatabaseCommandContext } from './commands/init.ts'
import { startSystemdWatchdog } from './system/systemd-watchdog.ts'
import { runWithClockChangeRestart } from './startup/restart-on-clock-change.ts'
import { createLog } from './system/log.ts'
import { readSettings } from './system/data-dir.ts'
import { containerHostAddresses, localAddresses } from './system/local-addresses.ts'
import { runProgram } from './program.ts'
import { start } from './start.ts'

const here = dirname(fileURLToPath(import.meta.url))
/** The version of this build, put in by the bundler. */
const version = process.env['DROVER_VERSION'] ?? '0.0.0-dev'

const serve = async (
  { dataDir, nativeBinding }: DatabaseCommandContext,
  unlock: () => void,
): Promise<void> => {
  const log = createLog(process.env['DROVER_LOG'] ?? 'info')
  const begin = () =>
    start({
      dataDir,
      assetsFolder: process.env['DROVER_ASSETS'] ?? join(here, 'assets'),
      version,
      log,
      addresses:
        process.env['DROVER_CONTAINER'] === '1'
          ? containerHostAddresses(readSettings(dataDir).advertise)
          : localAddresses(),
      proxies: proxySettingsFromEnv(process.env),
      ...(nativeBinding === undefined ? {} : { nativeBinding }),
    })
  const failed = (error: unknown): void => {
    log.error({ error }, 'restart failed')
    process.exit(1)
  }
  const running = await runWithClockChangeRestart({ begin, failed })
  const stopWatchdog = startSystemdWatchdog(process.env)
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => {
      stopWatchdog()
      running
        .stop()
        .finally(unlock)
        .then(
          () => process.exit(0),
          () => process.exit(1),
        )
    })
  }
}

process.exitCode = await runProgram(process.argv.slice(2), {
  here,
  root: process.env['DROVER_HOME'] ?? '/var/lib/drover-coordinator',
  version,
  serve,
  env: process.env,
  err: (text) => void process.stderr.write(text),
  ...PROCESS_TERMINAL,
})
