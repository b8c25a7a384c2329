import { isIP } from 'node:net'
import type { PlanResponse } from '@drover/protocol'
import { executePlan } from '../actions/execute-plan.ts'
import { type BoxOptions, findBoxCluster, replaceBox } from '../actions/replace-box.ts'
import { CliError } from '../cli-error.ts'
import { nameArgument } from '../input/arguments.ts'
import type { Io } from '../io.ts'
import { parseDestination } from '../ssh/destination.ts'
import { checkHosts } from './check-hosts.ts'
import { enrolHosts, withEnrolment } from './enrol-hosts.ts'
import type { Session } from './session.ts'
import { offerVolumeRestore } from '../actions/restore-volumes.ts'

const isLogin = (text: string): boolean => /[@:]/.test(text) || isIP(text) !== 0

/** Accepts the name of an enrolled host, or an ssh login. */
export const parseReplacement = (text: string): string =>
  isLogin(text) ? parseDestination(text).text : nameArgument(text)

/** Enrols a machine, and returns its name as a host. */
export const enrolOverSsh = async (session: Session, login: string, io: Io): Promise<string> => {
  const { hosts } = await checkHosts(session, [login], {})
  const [enrolled] = await withEnrolment(session, { io, hosts, label: [] }, (one) =>
    enrolHosts(session, io, one),
  )
  session.progress.pause()
  return enrolled?.host.name ?? login
}

type Options = BoxOptions & {
  readonly with?: string | undefined
  readonly enrol: (login: string) => Promise<string>
}

const askForReplacement = async (io: Io, name: string): Promise<string> => {
  const free = (await io.client().call('host.list')).filter(
    ({ cluster, online }) => cluster === null && online,
  )
  const choices = free.length === 0 ? '' : `a free host, such as ${free[0]?.name ?? ''}, or `
  const answer = await io.ask(
    `What replaces ${name}? Enter ${choices}a new machine's ssh login, such as root@10.0.0.14: `,
  )
  return answer?.trim() ?? ''
}

/**
 * Replaces a cluster member. Prompts for the replacement if the spec names its hosts and `--with` wasn't
 * given.
 */
const replaceMember = async (io: Io, name: string, options: Options): Promise<void> => {
  const planWith = (body: { with?: string }): Promise<PlanResponse> =>
    io.client().call('host.replace', { params: { name }, body })
  const given = options.with
  // Planning comes before enrolling, so that a host that isn't lost is refused without any change.
  let plan = await planWith(given === undefined || isLogin(given) ? {} : { with: given })
  const mayAsk =
    io.isTerminal &&
    options.yes !== true &&
    plan.findings.some(({ said }) => said.code === 'finding.lost-named')
  const other = given ?? (mayAsk ? await askForReplacement(io, name) : '')
  if (isLogin(other)) plan = await planWith({ with: await options.enrol(other) })
  else if (other !== '' && given === undefined) plan = await planWith({ with: nameArgument(other) })
  await executePlan(io, plan, options)
  await offerVolumeRestore(io, plan, options)
}

/** Plans and runs the replacement of a lost host. */
export const replaceHost = async (io: Io, name: string, options: Options): Promise<void> => {
  const box = await findBoxCluster(io, name)
  if (box === null && (options.restore === false || options.confirm !== undefined))
    throw new CliError(2, "--no-restore and --confirm are only for the box of a template's cluster", {
      remedy: 'Leave them out.',
    })
  if (box === null) return replaceMember(io, name, options)
  const given = options.with
  if (given === undefined)
    throw new CliError(2, `which box takes the place of ${name}?`, {
      remedy: `Find it with drover get hosts, then run: drover replace host ${name} --with NAME`,
    })
  const successor = isLogin(given) ? await options.enrol(given) : given
  return replaceBox(io, { dead: name, successor, cluster: box.name }, options)
}
