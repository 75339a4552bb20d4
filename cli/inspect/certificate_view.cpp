#include "cli/inspect/certificate_view.h"

#include "pki/times.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace quorumor {

namespace json = boost::json;

namespace {

std::string title(const CertificateReport& r) {
  if (!r.verdict) return {};
  const auto told = [&r](const char* what) {
    return r.subject + what + ", as " + r.maker + " saw it at " + to_text(r.at);
  };
  switch (*r.verdict) {
    case Certificate::Verdict::death: return told(" was declared dead");
    case Certificate::Verdict::revocation: return told(" was evicted: the authority revoked it");
    case Certificate::Verdict::proof: return told(" was evicted: a proof convicts its key");
    case Certificate::Verdict::force_leave: return told(" had left: the authority declared it gone");
    case Certificate::Verdict::leave: return told(" had left by its own word");
  }
  return {};
}

}  // namespace

std::string certificate_text(const CertificateReport& report) {
  std::string out = report.verdict ? title(report) + "\n" : std::string();
  bool has_words = false;
  for (const Finding& finding : report.findings) {
    std::string rests = to_string(finding.rests);
    rests.resize(9, ' ');
    out += rests + finding.text + "\n";
    has_words = has_words || finding.rests == Finding::Rests::on_word;
  }
  if (!report.follows) return out + "The verdict does not follow.\n";
  return out + "The verdict follows" +
         (has_words ? ", if " + report.maker + " told the truth in the lines marked 'word'.\n" : std::string(".\n"));
}

json::object certificate_json(const CertificateReport& report) {
  json::object out;
  out["follows"] = report.follows;
  out["verdict"] = report.verdict ? json::value(to_string(*report.verdict)) : json::value(nullptr);
  out["subject"] = report.subject;
  out["maker"] = report.maker;
  out["at"] = report.verdict ? json::value(to_text(report.at)) : json::value(nullptr);
  json::array observers;
  for (const Certificate::Ranked& ranked : report.ranked) {
    json::object one;
    one["id"] = to_hex(ranked.id);
    one["out_of_reach"] = ranked.out_of_reach;
    observers.push_back(std::move(one));
  }
  out["observers"] = std::move(observers);
  json::array findings;
  for (const Finding& finding : report.findings) {
    json::object one;
    one["rests"] = to_string(finding.rests);
    one["text"] = finding.text;
    findings.push_back(std::move(one));
  }
  out["findings"] = std::move(findings);
  return out;
}

}  // namespace quorumor
