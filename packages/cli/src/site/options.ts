import type { TargetOptions } from '../input/target-options.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { SshOptions } from '../up/options.ts'
import type { ConsentOptions } from '../actions/recovery-consent.ts'

export type SiteOptions = SshOptions &
  ConsentOptions &
  TargetOptions & {
    readonly from: string
    readonly name?: string
    readonly recoveryKeyFile?: string
    readonly advertise: readonly string[]
    readonly rehearse?: boolean
    readonly workloads?: boolean
  }

/** The new hosts, of which the first gets the coordinator. */
export type NewSite = { readonly hosts: readonly [SshHost, ...SshHost[]]; readonly options: SiteOptions }
