import type { Host } from '../host.ts'
import type { HostSpec } from '../host-spec.ts'

const GENERATOR = '/lib/systemd/system-generators/cloud-init-generator'

/**
 * A host with Debian's cloud-init and Ansible. Without its generator, cloud-init stays off until
 * `bootWithUserData` has confined it to local files, so it never looks for a metadata service.
 */
export const CLOUD_INIT_HOST = {
  // debootstrap doesn't resolve the virtual package through which python3-cryptography needs the last one.
  installed: ['cloud-init', 'ansible-core', 'python3-cffi-backend'],
  without: [GENERATOR],
} satisfies Partial<HostSpec>

/** Reboots a host, with cloud-init enabled and this user data in its NoCloud folder. */
export const bootWithUserData = async (host: Host, userData: string): Promise<void> => {
  await host.writeFile(
    '/etc/cloud/cloud.cfg.d/99-lab.cfg',
    'datasource_list: [NoCloud]\nnetwork: { config: disabled }\npreserve_hostname: true\nssh_deletekeys: false\napt: { preserve_sources_list: true }\n',
  )
  await host.writeFile('/var/lib/cloud/seed/nocloud/meta-data', `instance-id: ${host.name}\n`)
  await host.writeFile('/var/lib/cloud/seed/nocloud/user-data', userData, 0o600)
  // A timer starts it, because booting the host would otherwise wait for cloud-init to end.
  await host.writeFile(
    '/etc/systemd/system/start-cloud-init.timer',
    '[Timer]\nOnActiveSec=2\nAccuracySec=1\nUnit=cloud-init.target\n[Install]\nWantedBy=timers.target\n',
  )
  await host.must('systemctl enable start-cloud-init.timer')
  await host.powerCut()
  await host.boot()
}

/** Lists the files on a host that contain a join command's token. */
export const filesWithToken = async (host: Host, line: string): Promise<string[]> => {
  const { stdout } = await host.sh('grep -rlsF -D skip -f - /etc /home /opt /root /run /tmp /var || true', {
    stdin: /drvj1_\S+/.exec(line)?.[0] ?? '',
  })
  return stdout.split('\n').filter(Boolean).toSorted()
}
