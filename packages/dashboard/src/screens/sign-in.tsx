import { Headline } from '../parts/headline.tsx'
import { CopyableCommand } from '../parts/text.tsx'

/** Explains how to sign in with `drover open`. */
export const SignInScreen = ({ fault }: { readonly fault: string }) => (
  <Headline mark={fault === '' ? null : 'lost'} sentence={fault || 'Sign in from a terminal.'}>
    <CopyableCommand text="drover open" />
    <p>
      It prints a link that works once, within five minutes. If your browser warned of the certificate, open
      the link only if its fingerprint matches the one that is printed.
    </p>
    <p>
      To stay signed in for a week, run <code>drover open --for 7d</code>. On a phone, scan the code from{' '}
      <code>drover open --qr</code>, or choose <b>Sign in on a phone</b> in the menu of a browser that is
      signed in.
    </p>
    <p class="soft">No drover command here? Run it as root on the coordinator's machine.</p>
  </Headline>
)
