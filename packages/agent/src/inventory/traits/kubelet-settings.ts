import { K3S_LAYOUT } from '@drover/protocol'
import { kubeletArgOf, mentionsCgroupV1Consent } from '@drover/protocol/systems'
import { type FileSource, isConfigDropIn, readK3sService } from '../../core/k3s/settings/startup.ts'
import { fileSourceOf, readConfiguredFlags } from '../../host/read/k3s-settings.ts'
import type { CollectorContext } from '../collector.ts'

const filesIn = async (files: FileSource, folder: string): Promise<readonly string[]> =>
  (await files.list(folder)).map((name) => `${folder}/${name}`)

/**
 * Lists the files that the kubelet gets settings from. k3s's config files come last, because a spec may
 * override them.
 */
const kubeletSources = async ({ host, data }: CollectorContext): Promise<readonly string[]> => {
  const files = fileSourceOf(host)
  const args = (await readConfiguredFlags(host)).flatMap(([name, value]) =>
    name === 'kubelet-arg' ? [value] : [],
  )
  const folders = [`${data}/agent/etc/kubelet.conf.d`, kubeletArgOf(args, 'config-dir') ?? '']
  const dropIns = (await Promise.all(folders.map((folder) => filesIn(files, folder)))).flat()
  const services = await Promise.all([readK3sService(files, 'server'), readK3sService(files, 'agent')])
  const configs = (await filesIn(files, K3S_LAYOUT.dropIns)).filter((path) => path !== K3S_LAYOUT.dropIn)
  return [
    ...dropIns.filter((path) => path.endsWith('.conf')),
    kubeletArgOf(args, 'config') ?? '',
    ...new Set(services.flatMap(({ directives }) => directives.map(({ file }) => file))),
    ...configs.filter(isConfigDropIn).toReversed(),
    K3S_LAYOUT.configFile,
  ]
}

/** Returns the first file with settings for the kubelet whose text passes the test, or null. */
export const findKubeletSetting = async (
  tools: CollectorContext,
  isIn: (text: string) => boolean,
): Promise<string | null> => {
  const files = fileSourceOf(tools.host)
  for (const path of await kubeletSources(tools)) if (isIn(await files.text(path))) return path.slice(0, 200)
  return null
}

/** Returns the file outside the spec that lets the kubelet run on cgroup v1, or null. */
export const findCgroupV1Consent = (tools: CollectorContext): Promise<string | null> =>
  findKubeletSetting(tools, mentionsCgroupV1Consent)
