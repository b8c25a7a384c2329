import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** The locations of k3s's SELinux policy: the packaged file, and the module store of each distribution family. */
const POLICY_PATHS = [
  '/usr/share/selinux/packages/k3s.pp',
  ...['/var/lib/selinux', '/etc/selinux'].flatMap((store) =>
    ['100', '200', '400'].map((priority) => `${store}/targeted/active/modules/${priority}/k3s`),
  ),
].map(absolutePath)

type Host = Pick<HostReader, 'files'>

export const readSelinuxMode = async ({ files }: Host): Promise<'enforcing' | 'permissive' | 'off'> => {
  const text = await files.text(absolutePath('/sys/fs/selinux/enforce'))
  if (text === null) return 'off'
  return text.trim() === '1' ? 'enforcing' : 'permissive'
}

export const hasK3sSelinuxPolicy = async ({ files }: Host): Promise<boolean> =>
  (await Promise.all(POLICY_PATHS.map((path) => files.has(path)))).includes(true)
