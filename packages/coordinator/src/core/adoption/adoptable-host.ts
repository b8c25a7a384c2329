import type { ExistingK3s } from '@drover/protocol'

/**
 * A host that runs a k3s not yet managed by Drover. `network` is the network that contains its Node's
 * address.
 */
export type AdoptableHost = {
  readonly name: string
  readonly existing: ExistingK3s
  readonly network: string | null
}
