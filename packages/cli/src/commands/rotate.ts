import { Argument } from 'commander'
import { ROTATABLE_CREDENTIALS, type RotatableCredential } from '@drover/protocol'
import { addApprovalOptions, type ApprovalOptions, executePlan } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { profilePath, writeProfile } from '../client/profile.ts'
import { renewEverydayKubeconfigs } from '../direct/everyday-kubeconfig.ts'
import { formatTokenPermissions } from '../queries/current-token.ts'
import { nameArgument } from '../input/arguments.ts'
import { printResult } from '../output.ts'

/** `drover rotate token` and `drover rotate WHAT CLUSTER` */
export const rotate: CliCommand = (command, io) => {
  command
    .description("rotate a cluster's certificates, CAs, tokens or encryption keys, or your own API token")
    .addArgument(
      new Argument('<what>', 'what to rotate; token is your own API token').choices([
        'token',
        ...ROTATABLE_CREDENTIALS,
      ]),
    )
    .argument('[cluster]', 'name of the cluster; not for token', nameArgument)
  addApprovalOptions(command)
    .addHelpText(
      'after',
      '\nExample: drover rotate certificates home\nA rotated API token keeps its role and expiry date.',
    )
    .action((what: RotatableCredential | 'token', cluster: string | undefined, options: ApprovalOptions) =>
      what === 'token'
        ? rotateOwnToken(io, cluster)
        : rotateClusterCredentials(io, what, { ...options, ...(cluster !== undefined && { name: cluster }) }),
    )
}

/** Replaces the profile's API token. The new token is saved before the old one is revoked. */
const rotateOwnToken = async (io: Io, cluster: string | undefined): Promise<void> => {
  if (cluster !== undefined)
    throw new CliError(2, 'drover rotate token takes no cluster: it replaces your own API token')
  const oldClient = io.client()
  const { token, access } = await oldClient.call('access.rotate')
  writeProfile({ ...io.profile(), token })
  await oldClient.call('access.end')
  await renewEverydayKubeconfigs(io)
  printResult(
    io,
    { access, profile: profilePath() },
    `Your profile in ${profilePath()} has a new token (${formatTokenPermissions(access, io.now())}); the old one no longer works.\n`,
  )
}

const rotateClusterCredentials = async (
  io: Io,
  what: RotatableCredential,
  { name, ...options }: ApprovalOptions & { name?: string },
): Promise<void> => {
  if (name === undefined) throw new CliError(2, `name the cluster: drover rotate ${what} CLUSTER`)
  await executePlan(
    io,
    await io.client().call('cluster.rotate', { params: { name }, body: { what } }),
    options,
  )
}
