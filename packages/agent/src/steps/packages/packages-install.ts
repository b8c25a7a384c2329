import { ADDON_OS_PACKAGES, DroverError, packagesMarkerPath, textDigest } from '@drover/protocol'
import { DROVER_FILE_HEADER } from '../../core/k3s/install/unit.ts'
import { installCommands } from '../../core/linux/package-commands.ts'
import type { HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { hasIscsiSessions, INITIATOR_FILE, readInitiatorName } from '../../host/read/iscsi.ts'
import { hasAddonPrograms, isPreparedForAddon, readPackageManager } from '../../host/read/packages.ts'
import { installPackages } from './run-package-command.ts'
import type { StepContext, StepModule } from '../shared/step.ts'

type Context = StepContext<'packages.install'>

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
  const output =
    manager === null
      ? []
      : (
          await installPackages(
            host,
            context,
            installCommands(manager, ADDON_OS_PACKAGES[addon].packages[manager]),
          )
        ).output
  if (!(await hasAddonPrograms(host, addon))) {
    const wanted = manager === null ? programs : ADDON_OS_PACKAGES[addon].packages[manager]
    const evidence = output.slice(-20).join('\n')
    throw new DroverError('packages.failed', `couldn't install ${wanted.join(', ')}`, { evidence })
  }
  await host.units.run({
    title: 'loading kernel modules',
    command: ['/sbin/modprobe', '--all', ...modules],
    limitSeconds: 100,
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
  check: async (host, { params: { addon } }) =>
    (await isPreparedForAddon(host, addon))
      ? { is: 'satisfied', message: `it has what ${addon} needs` }
      : { is: 'needed', message: `it isn't prepared for ${addon}` },
  apply,
  verify: async (host, { params: { addon } }) => {
    if (await isPreparedForAddon(host, addon)) return { programs: [...ADDON_OS_PACKAGES[addon].programs] }
    throw new DroverError('packages.failed', `it still lacks what ${addon} needs`)
  },
  undo: 'irreversible',
}
