import { DroverError } from '@drover/protocol'
import type { HostReader } from '../../host/host.ts'
import { blocked, type StepCheckResult, type StepContext, type StepModule } from '../shared/step.ts'

const check = async (
  host: HostReader,
  { params }: StepContext<'firewall.replace'>,
): Promise<StepCheckResult> => {
  const { frontEnd, turn } = params
  const isRecorded = (await host.firewall.replaced()) === frontEnd
  if (turn === 'on')
    return isRecorded
      ? { is: 'needed', message: 'Drover has turned it off' }
      : { is: 'satisfied', message: "Drover hasn't turned it off" }
  if ((await host.firewall.saved()) === null)
    return blocked(
      'firewall.other-rules',
      'no rules from Drover are permanent, so the host would be left open',
    )
  if ((await host.firewall.inCharge())?.frontEnd !== frontEnd)
    return { is: 'satisfied', message: 'it is off' }
  return { is: isRecorded ? 'partial' : 'needed', message: 'it is on' }
}

/** Turns ufw or firewalld off once Drover's rules are permanent, or turns it back on. */
export const firewallReplaceStep: StepModule<'firewall.replace'> = {
  check,
  note: async () => ({}),
  apply: async (host, { params, reportProgress }) => {
    await host.firewall.turn(params.frontEnd, params.turn)
    await host.firewall.align(reportProgress)
    return null
  },
  verify: async (host, context) => {
    const { is, message } = await check(host, context)
    if (is !== 'satisfied')
      throw new DroverError('step.tool', `${context.params.frontEnd} isn't as ordered: ${message}`)
    return {}
  },
  undo: async (host, { params }) => {
    await host.firewall.turn(params.frontEnd, params.turn === 'off' ? 'on' : 'off')
    await host.firewall.align()
  },
}
