import { parse } from 'yaml'
import * as z from 'zod'

const WrittenSchema = z.object({
  firewall: z.unknown().optional(),
  network: z.object({ flannel: z.unknown().optional() }).nullish(),
  options: z.object({ 'flannel-backend': z.unknown().optional() }).nullish(),
})

/** Returns what an existing spec asks of its hosts. */
export const protectionIn = (text: string): { readonly firewall: boolean; readonly wireguard: boolean } => {
  const { firewall, network, options } =
    WrittenSchema.safeParse(parse(text, { logLevel: 'silent' })).data ?? {}
  const backend = network?.flannel ?? options?.['flannel-backend']
  return { firewall: Boolean(firewall), wireguard: backend === 'wireguard-native' }
}
