import { Argument } from 'commander'
import { type Rotation, ROTATIONS } from '@drover/protocol'
import { type ApprovalOptions, executePlan, WAIT_OPTION, YES_OPTION } from '../actions/execute-plan.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { rotateToken } from '../actions/rotate-token.ts'
import { STEPS_OPTION } from '../actions/print-plan.ts'
import { nameArgument } from './describe.ts'

/** `drover rotate token` and `drover rotate WHAT CLUSTER` */
export const rotate: CliCommand = (program, io) => {
  program
    .command('rotate')
    .description('give a running cluster new certificates, or replace your own API token by another one')
    .addArgument(
      new Argument('<what>', `token, or of a cluster: ${ROTATIONS.join(', ')}`).choices([
        'token',
        ...ROTATIONS,
      ]),
    )
    .argument('[cluster]', 'name of the cluster; not for token', nameArgument)
    .option(...STEPS_OPTION)
    .option(...YES_OPTION)
    .option(...WAIT_OPTION)
    .addHelpText(
      'after',
      '\nExample: drover rotate certificates home\nYour new token allows the same as the old one, until the same day.',
    )
    .action((what: Rotation | 'token', cluster: string | undefined, options: ApprovalOptions) =>
      what === 'token'
        ? rotateOwnToken(io, cluster)
        : rotateClusterCredentials(io, what, { ...options, ...(cluster !== undefined && { name: cluster }) }),
    )
}

const rotateOwnToken = async (io: Io, cluster: string | undefined): Promise<void> => {
  if (cluster !== undefined)
    throw new CliError(2, 'drover rotate token takes no cluster: it replaces your own API token')
  await rotateToken(io)
}

const rotateClusterCredentials = async (
  io: Io,
  what: Rotation,
  { name, ...options }: ApprovalOptions & { name?: string },
): Promise<void> => {
  if (name === undefined) throw new CliError(2, `name the cluster: drover rotate ${what} CLUSTER`)
  await executePlan(
    io,
    await io.client().call('cluster.rotate', { params: { name }, body: { what } }),
    options,
  )
}
