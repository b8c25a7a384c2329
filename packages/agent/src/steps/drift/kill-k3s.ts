import type { HostWriter } from '../../host/host.ts'

/**
 * Stops a k3s unit without waiting for its stop timeout, which a frozen k3s would use up. Only k3s itself is
 * killed; containers keep running, and are resumed if they were frozen with it. The signals fail harmlessly
 * if k3s has already exited, as does `thaw` on an older systemd.
 */
export const killK3s = async (host: HostWriter, unit: string): Promise<void> => {
  const service = `${unit}.service`
  await host.tools.change('systemctl', ['thaw', service])
  await host.tools.change('systemctl', ['kill', '--kill-who=main', '--signal=SIGKILL', service])
  await host.tools.change('systemctl', ['kill', '--signal=SIGCONT', service])
  await host.units.stop(unit)
}
