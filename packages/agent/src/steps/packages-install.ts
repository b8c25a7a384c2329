import {
  DroverError,
  ADDON_OS_PACKAGES,
  type PackageManager,
  packagesMarkerPath,
  textDigest,
} from '@drover/protocol'
import { DROVER_FILE_HEADER } from '../core/k3s/install/unit.ts'
import { packageCommands } from '../core/package-commands.ts'
import type { HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { hasIscsiSessions, INITIATOR_FILE, readInitiatorName } from '../host/read/iscsi.ts'
import { hasAddonPrograms, isPreparedForAddon, readPackageManager } from '../host/read/packages.ts'
import { runAsUnit } from '../host/run-as-unit.ts'
import { isUnitStopped } from '../host/units.ts'
import { poll } from '../host/poll.ts'
import type { StepContext, StepModule } from './shared/step.ts'

type Context = StepContext<'packages.install'>

/** The package manager runs in its own unit and outlives the step, because it must not be interrupted. */
const UNIT = 'drover-packages'
/** Disables prompts, and needrestart, which would restart other services, including k3s. */
const NONINTERACTIVE_ENV = 'Environment=DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1'

const waitForPackageManager = async (
  host: HostWriter,
  { reportProgress, signal }: Context,
): Promise<void> => {
  await poll(host, { intervalMs: 1_000 }, async () => {
    if (isUnitStopped(await host.units.state(UNIT))) return true
    signal.throwIfAborted()
    reportProgress((await host.units.log(UNIT, '')).lines.at(-1) ?? 'installing packages')
    return false
  })
}

const install = async (host: HostWriter, context: Context, manager: PackageManager): Promise<void> => {
  const { before, install: command } = packageCommands(manager, context.params.addon)
  // Wait first, because the package manager of an earlier attempt may still be running.
  await waitForPackageManager(host, context)
  const properties = [
    NONINTERACTIVE_ENV,
    'TimeoutStartSec=300',
    ...before.map((line) => `ExecStartPre=-${line}`),
  ]
  await runAsUnit(host.tools, { unit: UNIT, options: ['--no-block', '--collect'], properties, command })
  await host.pause(1_000)
  await waitForPackageManager(host, context)
}

/**
 * Gives the host an iSCSI initiator name if it has none, or one that came with a cloned image. Returns true
 * if it did.
 */
const renameInitiator = async (host: HostWriter, { params, order }: Context): Promise<boolean> => {
  const name = await readInitiatorName(host)
  if (name !== null && (name !== params.clonedInitiator || (await hasIscsiSessions(host)))) return false
  const fresh = `iqn.2016-04.com.open-iscsi:${textDigest(order.audience).slice(0, 12)}`
  await host.files.write(INITIATOR_FILE, `InitiatorName=${fresh}\n`, 0o644)
  return true
}

/**
 * Installs the packages and starts the add-on's service. A package manager failure is ignored if the needed
 * programs are present, so that a host without package repositories can be prepared by hand.
 */
const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { addon } = context.params
  const { programs, unit, modules } = ADDON_OS_PACKAGES[addon]
  const manager = await readPackageManager(host)
  if (manager !== null) await install(host, context, manager)
  if (!(await hasAddonPrograms(host, addon))) {
    const wanted = manager === null ? programs : ADDON_OS_PACKAGES[addon].packages[manager]
    const evidence = (await host.units.log(UNIT, '')).lines.slice(-20).join('\n')
    throw new DroverError('packages.failed', `couldn't install ${wanted.join(', ')}`, { evidence })
  }
  await runAsUnit(host.tools, {
    unit: `${UNIT}-module`,
    options: ['--wait', '--collect'],
    properties: ['SuccessExitStatus=1'],
    command: ['/sbin/modprobe', '--all', ...modules],
  })
  await host.units.enable(unit)
  await ((await renameInitiator(host, context)) ? host.units.restart(unit) : host.units.start(unit))
  await host.files.write(
    absolutePath(packagesMarkerPath(addon)),
    `${DROVER_FILE_HEADER}\n${modules.join('\n')}\n`,
    0o644,
  )
  return null
}

/**
 * Installs the packages that an add-on needs. A missing kernel module is reported in the plan and isn't a
 * failure here.
 */
export const packagesInstallStep: StepModule<'packages.install'> = {
  kind: 'packages.install',
  check: async (host, { params: { addon } }) =>
    (await isPreparedForAddon(host, addon))
      ? { is: 'satisfied', said: `it has what ${addon} needs` }
      : { is: 'needed', said: `it isn't prepared for ${addon}` },
  note: () => Promise.resolve(null),
  apply,
  verify: async (host, { params: { addon } }) => {
    if (await isPreparedForAddon(host, addon)) return { programs: [...ADDON_OS_PACKAGES[addon].programs] }
    throw new DroverError('packages.failed', `it still lacks what ${addon} needs`)
  },
  undo: 'irreversible',
}
