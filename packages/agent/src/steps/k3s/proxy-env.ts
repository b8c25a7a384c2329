import { k3sUnitFileOf } from '@drover/protocol'
import type { DesiredFile } from '../../core/k3s/install/config-files.ts'
import { renderProxyEnv } from '../../core/k3s/install/proxy-env.ts'
import { hasDroverHeader } from '../../core/k3s/install/unit.ts'
import type { HostReader } from '../../host/host.ts'
import { absolutePath } from '../../host/path.ts'
import type { StepContext } from '../shared/step.ts'

/**
 * Returns the environment file that passes the host's proxies to k3s's containerd. Returns none if there
 * never were proxies, or if Drover didn't write the existing file.
 */
export const desiredProxyEnvFiles = async (
  host: HostReader,
  { params: { role, config }, settings: { proxies } }: StepContext<'k3s.config'>,
): Promise<readonly DesiredFile[]> => {
  const path = `${k3sUnitFileOf(role)}.env`
  const existing = await host.files.text(absolutePath(path))
  const hasProxy = proxies !== undefined && `${proxies.http}${proxies.https}` !== ''
  if (existing === null ? !hasProxy : !hasDroverHeader(existing)) return []
  return [{ path, text: renderProxyEnv(proxies ?? { http: '', https: '', except: '' }, config), mode: 0o600 }]
}
