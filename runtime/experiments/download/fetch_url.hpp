#pragma once

#include <string>

namespace caps {

/// Returns the content at an http, https or file URL. Follows redirects and
/// honors `http_proxy`, `https_proxy`, `no_proxy` and `SSL_CERT_FILE`.
/// @throws data_error if the transfer fails, stalls for a minute or exceeds
///   1 GiB
std::string fetch_url(const std::string& url);

} // namespace caps
