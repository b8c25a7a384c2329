import type { HostTraits } from '@drover/protocol'
import { fileSourceOf } from '../../host/read/k3s-settings.ts'
import type { CollectorContext } from '../collector.ts'

/** Reads the folders whose programs fapolicyd allows to everybody. Null unless it runs and enforces. */
export const readFapolicyd = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['fapolicyd']> | null> => {
  if ((await host.units.state('fapolicyd')).active !== 'active') return null
  const files = fileSourceOf(host)
  if (/^permissive *= *1/m.test(await files.text('/etc/fapolicyd/fapolicyd.conf'))) return null
  const texts = await Promise.all(
    ['compiled', 'fapolicyd'].map((name) => files.text(`/etc/fapolicyd/${name}.rules`)),
  )
  const rules = texts.join('\n').matchAll(/^allow\w* +perm=any +all +: +dir=(\S{1,200}) *$/gm)
  return { allowed: [...rules].flatMap(([, folders = '']) => folders.split(',')).slice(0, 64) }
}
