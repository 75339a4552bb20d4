// Warns on stderr if a new passphrase is weak, with an estimate of its strength in bits.
#pragma once

#include "pki/files/passphrase_source.h"

namespace quorumor {

void warn_if_weak(const Passphrase& passphrase);

}  // namespace quorumor
