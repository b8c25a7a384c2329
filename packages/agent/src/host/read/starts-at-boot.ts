import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

const UNITS = '/etc/systemd/system'

/**
 * Returns why an installed unit won't start at boot, or null. It asks systemd only if the usual link is
 * missing, so that a healthy host needs no subprocess.
 */
export const whyNotAtBoot = async ({ files, units }: HostReader, unit: string): Promise<string | null> => {
  const file = absolutePath(`${UNITS}/${unit}.service`)
  if ((await files.readLink(file)) === '/dev/null') return `${unit}.service is masked`
  if (await files.has(absolutePath(`${UNITS}/multi-user.target.wants/${unit}.service`))) return null
  if (!(await files.has(file)) || (await units.state(unit)).enabled) return null
  return `${unit}.service is disabled`
}
