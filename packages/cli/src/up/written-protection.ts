import { parse } from 'yaml'
import * as z from 'zod'

const WrittenSchema = z.object({
  firewall: z.unknown().optional(),
  network: z.object({ flannel: z.unknown().optional() }).nullish(),
  options: z.object({ 'flannel-backend': z.unknown().optional(), disable: z.unknown().optional() }).nullish(),
  serverOptions: z.object({ disable: z.unknown().optional() }).nullish(),
})

const readWritten = (text: string): z.infer<typeof WrittenSchema> =>
  WrittenSchema.safeParse(parse(text, { logLevel: 'silent' })).data ?? {}

/** Returns the components of k3s that an existing spec disables. */
export const disabledComponentsIn = (text: string): readonly string[] => {
  const { options, serverOptions } = readWritten(text)
  return [serverOptions?.disable ?? options?.disable]
    .flat()
    .flatMap((item) => (typeof item === 'string' ? item.split(',') : []))
}

/** Returns what an existing spec asks of its hosts. */
export const protectionIn = (text: string): { readonly firewall: boolean; readonly wireguard: boolean } => {
  const { firewall, network, options } = readWritten(text)
  const backend = network?.flannel ?? options?.['flannel-backend']
  return { firewall: Boolean(firewall), wireguard: backend === 'wireguard-native' }
}
