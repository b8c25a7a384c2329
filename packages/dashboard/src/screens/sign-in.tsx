import { Headline } from '../parts/headline.tsx'
import { CopyableCommand } from '../parts/command.tsx'
import { capitalize } from '../format.ts'

/** Explains how to sign in with `drover open`. */
export const SignInScreen = ({ fault }: { readonly fault: string }) => (
  <Headline
    mark={fault === '' ? null : 'lost'}
    sentence={fault === '' ? 'Sign in from a terminal.' : `${capitalize(fault)}. Run drover open again.`}
  >
    <CopyableCommand text="drover open" />
    <p>
      It prints a link that works once, within a minute, and the fingerprint of the coordinator's certificate.
      Compare that with the fingerprint your browser shows for this page, and open the link only if they
      match.
    </p>
    <p class="soft">
      No drover command here? Run it on a machine that has one, or as root on the coordinator's machine.
    </p>
  </Headline>
)
