import { canonicalJson, type StepParams } from '@drover/protocol'
import { readServiceAfterAdoption, serviceOverrides } from '../../core/k3s/settings/service-changes.ts'
import type { HostReader } from '../../host/host.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import { fileSourceOf, readRunningK3sSettings } from '../../host/read/k3s-settings.ts'

/**
 * Checks that k3s still runs with the settings that the approved adoption plan saw, and that nothing in its
 * service overrides the spec. Returns the problem, or null.
 */
export const checkAdoptionSettings = async (
  host: HostReader,
  { role, config, running }: StepParams<'k3s.adopt'>,
): Promise<string | null> => {
  const [override] = Object.entries(
    serviceOverrides(await readServiceAfterAdoption(fileSourceOf(host), role)),
  )
  if (override !== undefined) return `${override[1]} sets ${override[0]}, which would override the spec`
  // Skip the comparison if Drover's config is already there: after an interrupted attempt, k3s may have
  // restarted with it.
  if (running === undefined || (await host.files.has(HOST_PATHS.dropIn))) return null
  const now = await readRunningK3sSettings(host, role, String(config['node-name']))
  return now === null || canonicalJson(now.flags) === canonicalJson(running)
    ? null
    : 'k3s was restarted with other settings since the plan was made'
}
