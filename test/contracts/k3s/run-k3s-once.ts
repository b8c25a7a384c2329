import type { Host } from '../../lab/host.ts'
import { pollUntil } from './poll.ts'

/** The log and exit status of a one-off k3s run. */
export type K3sRunResult = { readonly text: string; readonly running: boolean; readonly code: number }

async function exitStatusOf(host: Host, unit: string): Promise<{ over: boolean; code: number }> {
  const text = await host.must(`systemctl show ${unit} -p ActiveState,SubState,ExecMainStatus`)
  const over = text.includes('ActiveState=failed') || text.includes('SubState=exited')
  return { over, code: Number(/ExecMainStatus=(\d+)/.exec(text)?.[1]) }
}

/** Returns the unit's complete journal. */
export const journalOf = async (host: Host, unit: string): Promise<string> =>
  host.must(`journalctl --no-pager -q -o cat -u ${unit}`)

/** The arguments of a one-off k3s run, and when to stop watching: at exit, or when the log matches a pattern. */
export type K3sRunOptions = { readonly args: string; readonly until: RegExp | 'its end' }

/** Runs `k3s <args>` without systemd restarts, then kills it and all its child processes. */
export async function runK3sOnce(host: Host, { args, until: wanted }: K3sRunOptions): Promise<K3sRunResult> {
  const unit = `trial-${Date.now()}.service`
  await host.must(
    `systemd-run -q --unit=${unit} -p KillMode=control-group -p RemainAfterExit=yes /usr/local/bin/k3s ${args}`,
  )
  try {
    const ended = await pollUntil(`${wanted} of k3s ${args}`, async () => {
      const matched = wanted !== 'its end' && wanted.test(await journalOf(host, unit))
      const { over, code } = await exitStatusOf(host, unit)
      return over || matched ? { over, code } : false
    })
    return { text: await journalOf(host, unit), running: !ended.over, code: ended.code }
  } finally {
    await host.must(
      `systemctl kill -s KILL ${unit} 2>/dev/null || :; systemctl stop ${unit} 2>/dev/null || :`,
    )
  }
}

/**
 * Resets a host as if k3s had never been configured. The unpacked binary and images stay, and so does the
 * node password, because the server remembers it.
 */
export async function resetK3sHost(host: Host): Promise<void> {
  await host.must(
    [
      'systemctl stop k3s k3s-agent 2>/dev/null || :',
      'systemctl reset-failed 2>/dev/null || :',
      'rm -rf /var/lib/rancher/k3s/server /etc/rancher/k3s/config.yaml /etc/rancher/k3s/*token /etc/k3s-double.json /var/lib/k3s-double',
      'find /etc/rancher/k3s/config.yaml.d -type f ! -name 10-lab.yaml -delete 2>/dev/null || :',
      'find /var/lib/rancher/k3s/agent -maxdepth 1 -type f -delete 2>/dev/null || :',
      'rm -f /var/lib/rancher/k3s/agent/etc/*.json',
    ].join('\n'),
  )
}
