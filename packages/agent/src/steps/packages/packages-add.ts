import { DroverError } from '@drover/protocol'
import { SPEC_PACKAGES_FILE } from '@drover/protocol/systems'
import { installCommands } from '../../core/linux/package-commands.ts'
import { parseFailureCause } from '../../core/linux/package-output.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import { readPackageManager, readSpecPackages } from '../../host/read/packages.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { installPackages } from './run-package-command.ts'

type Context = StepContext<'packages.add'>

const UNSUPPORTED_REASON =
  'the host is image-based, or has none of apt, dnf and zypper: take packages out of the spec'

const isInstalled = async (host: HostReader, { params: { names } }: Context): Promise<boolean> =>
  (await readSpecPackages(host))?.join() === names.join()

const apply = async (host: HostWriter, context: Context): Promise<null> => {
  const { names } = context.params
  const manager = await readPackageManager(host)
  if (manager === null) throw new DroverError('packages.failed', UNSUPPORTED_REASON)
  const { isOk, output } = await installPackages(host, context, installCommands(manager, names))
  if (!isOk)
    throw new DroverError(
      'packages.failed',
      `couldn't install the spec's packages: ${parseFailureCause(output)}`,
      { evidence: output.slice(-20).join('\n') },
    )
  await host.files.write(absolutePath(SPEC_PACKAGES_FILE), `${JSON.stringify(names)}\n`, 0o644)
  return null
}

export const packagesAddStep: StepModule<'packages.add'> = {
  check: async (host, context) =>
    (await isInstalled(host, context))
      ? { is: 'satisfied', message: 'the packages are installed' }
      : { is: 'needed', message: "the packages aren't installed yet" },
  apply,
  verify: async (host, context) => {
    if (await isInstalled(host, context)) return {}
    throw new DroverError('packages.failed', `${SPEC_PACKAGES_FILE} doesn't record these packages`)
  },
  undo: 'irreversible',
}
