import type { Host } from '../host.ts'
import type { Lab } from '../lab.ts'

/** A host through which clients reach the Ingress controller. */
export type Entrance = { readonly host: Host; readonly address: string }

/** A host may forward each connection to another pod, so one answer proves little. */
export const REQUESTS_PER_HOST = 4

/** Returns the hosts that are on, each with its present address, which a DHCP lease may have changed. */
export const findEntrances = (lab: Lab): Promise<readonly Entrance[]> =>
  Promise.all(
    lab
      .hosts()
      .filter((host) => host.leader() !== undefined)
      .map(async (host) => {
        const route = await host.must(`ip route get ${lab.admin.address}`)
        return { host, address: / src (\S+)/.exec(route)?.[1] ?? host.address }
      }),
  )
